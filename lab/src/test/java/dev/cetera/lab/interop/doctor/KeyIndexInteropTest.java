package dev.cetera.lab.interop.doctor;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.lab.interop.Ceteractl.doctorOnDataDirs;
import static dev.cetera.lab.interop.doctor.LiveDoctorInteropTest.FAST_START;
import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Takes a store that has index files through a takeover by Go etcd, a crash and bit flips, with real processes.
@Tag("interop")
class KeyIndexInteropTest {
    private static final int TXNS = 120;

    /// Enough for a rebuild of seconds, which saves its progress about ten times.
    private static final int LARGE_TXNS = 1_500;

    private static final int TXN_KEYS = 100;
    private static final long LEASE = 7;
    private static final String REBUILD = "rebuilding the key index";

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// A small heap has small memtables, so few keys fill one.
    private final Program cetera = Program.underTest().withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx128m"));

    private Member member;
    private Ceteractl ctl;

    /// What a member serves.
    private record Contents(int hash, long revision, String keyValues, List<String> leaseKeys) {}

    @BeforeEach
    void createMember() throws IOException {
        member = scope.closing(Member.create(scope.directory(), "solo"));
        ctl = Ceteractl.forMember(member);
    }

    @ParameterizedTest
    @Variants(eachChange = "3.7", daily = "3.3")
    void goEtcdIgnoresTheKeyIndexAndCeteraRebuildsItAfterwards(String release) throws Exception {
        var etcd = Program.etcd(release);
        var _ = start(etcd);
        member.terminate();
        var _ = start(cetera);
        fill();
        var ceteraContents = contents();
        member.terminate();
        assertThat(indexFindings()).isEmpty();

        assertThat(start(etcd))
                .doesNotContain(".run", "member/index", "invalid file", "ignored file", "unexpected non");
        assertThat(contents()).isEqualTo(ceteraContents);
        ctl.runOk("put key/10000 detached");
        ctl.runOk("put by-etcd attached --lease " + LEASE);
        ctl.runOk("del --prefix key/11");
        ctl.runOk("put last value");
        ctl.runOk("compaction --physical " + (ceteraContents.revision() + 4));
        ctl.runOk("defrag");
        ctl.runOk("put after compaction");
        var etcdContents = contents();
        assertThat(etcdContents.leaseKeys()).contains("by-etcd", "key/10010").doesNotContain("key/10000", "key/11000");
        member.terminate();
        assertThat(indexFindings()).contains("no-checksums");

        assertThat(start(cetera)).contains(REBUILD, "last written by another program");
        assertThat(contents()).isEqualTo(etcdContents);
    }

    @Test
    @Tag("release")
    void interruptedRebuildContinuesUnlessEtcdHasTakenOver() throws Exception {
        var etcd = Program.etcd("3.7");
        var _ = start(etcd);
        fill(LARGE_TXNS);
        var expected = hash();
        member.terminate();

        launchUntilProgressIsSaved();
        member.kill();
        var _ = start(etcd);
        assertThat(hash()).isEqualTo(expected);
        ctl.runOk("put key/10000 detached");
        var changedHash = hash();
        member.terminate();

        launchUntilProgressIsSaved();
        assertThat(member.terminate()).isEqualTo(143);
        assertThat(start(cetera)).contains("resuming the rebuild of the key index");
        assertThat(hash()).isEqualTo(changedHash);
        ctl.runOk("lease revoke " + LEASE);
        assertThat(ctl.runOk("get --prefix key/ --limit 1 -w fields"))
                .contains("\"Count\" : " + (LARGE_TXNS * TXN_KEYS / 10 * 9 + 1));
    }

    private Path rebuildState() {
        return member.dataDir().resolve("member/index/rebuild");
    }

    /// Launches Cetera, and returns once its rebuild has written a state other than the one that it found.
    private void launchUntilProgressIsSaved() throws IOException {
        long logOffset = member.logLength();
        member.launch(cetera, FAST_START);
        // The stale state is deleted before this line is logged.
        await(
                "the rebuild has saved its progress",
                WAIT_TIMEOUT,
                () -> member.logFrom(logOffset).contains(REBUILD) && Files.exists(rebuildState()));
    }

    private int hash() {
        try (var connection = new RawConnection(member)) {
            return connection.hash().getHash();
        }
    }

    @Test
    void aCrashNeedsNoRebuildAndADamagedIndexGetsOne() throws Exception {
        var _ = start(cetera);
        fill();
        var contentsBefore = contents();
        member.kill();
        assertThat(indexFindings()).isEmpty();
        assertThat(start(cetera)).doesNotContain(REBUILD);
        assertThat(contents()).isEqualTo(contentsBefore);

        ctl.runOk("lease revoke " + LEASE);
        assertThat(ctl.runOk("get --prefix key/ --keys-only").lines().filter(line -> !line.isEmpty()))
                .hasSize(TXNS * TXN_KEYS - contentsBefore.leaseKeys().size())
                .doesNotContain(
                        contentsBefore.leaseKeys().getFirst(),
                        contentsBefore.leaseKeys().getLast());
        var contentsAfterRevoke = contents();
        member.terminate();

        for (var file : indexFiles()) {
            var bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);
        }
        assertThat(indexFindings()).containsExactly("key-index");
        assertThat(start(cetera)).contains(REBUILD, "damaged");
        assertThat(contents()).isEqualTo(contentsAfterRevoke);
    }

    @Test
    @Tag("release")
    void aDamagedValueIsNeverServedOrCopied() throws Exception {
        var _ = start(cetera);
        ctl.runOk("put first FIRST-A");
        ctl.runOk("put second SECOND-A");
        fill();
        ctl.runOk("user add root:secret");
        ctl.runOk("user grant-role root root");
        ctl.runOk("auth enable");
        var root = ctl.withFlags("--user=root:secret", "--command-timeout=5s");
        member.terminate();

        flipLastBit("FIRST-A");
        assertThat(damageMessage())
                .contains("checksum mismatch at key revision 2:", backend().toString());
        var _ = start(cetera);
        assertThat(root.runOk("get second")).contains("SECOND-A");
        long logOffset = member.logLength();
        var get = root.run("get first");
        assertThat(get.code()).isNotZero();
        assertThat(get.out()).isEmpty();
        assertExitsWithChecksumMismatch(logOffset);

        logOffset = member.logLength();
        var _ = start(cetera);
        var snapshotDir = Files.createDirectory(scope.directory().resolve("saved"));
        assertThat(root.run("snapshot save " + snapshotDir.resolve("db")).code())
                .isNotZero();
        assertThat(snapshotDir).isEmptyDirectory();
        assertExitsWithChecksumMismatch(logOffset);

        flipLastBit("SECOND-A");
        assertThat(damageMessage()).contains("several records").endsWith("first damaged key revisions: 2_0, 3_0");
        flipLastBit("SECOND-@");

        for (var file : indexFiles()) {
            Files.delete(file);
        }
        Files.delete(member.dataDir().resolve("member/index"));
        logOffset = member.logLength();
        member.launch(cetera);
        assertExitsWithChecksumMismatch(logOffset);
        assertThat(damageMessage()).contains("checksum mismatch at key revision 2:");
    }

    /// Returns what the program logs until it is healthy.
    private String start(Program program) throws IOException, InterruptedException {
        long logOffset = Files.exists(member.log()) ? member.logLength() : 0;
        member.start(program, FAST_START);
        return member.logFrom(logOffset);
    }

    /// Writes keys, and waits until some are in index files.
    private void fill() {
        fill(TXNS);
        await("the index has a file", WAIT_TIMEOUT, () -> !indexFiles().isEmpty());
    }

    /// Writes keys, every tenth with the lease.
    private void fill(int txns) {
        try (var connection = new RawConnection(member)) {
            var grant = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3600);
            var _ = connection.lease(WAIT_TIMEOUT).leaseGrant(grant.build());
            for (int i = 0; i < txns; i++) {
                var txn = TxnRequest.newBuilder();
                for (int number = i * TXN_KEYS; number < (i + 1) * TXN_KEYS; number++) {
                    var put = PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key/" + (10_000 + number)))
                            .setValue(ByteString.copyFromUtf8(number + "v".repeat(200)))
                            .setLease(number % 10 == 0 ? LEASE : 0);
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
                }
                var _ = connection.kv(WAIT_TIMEOUT).txn(txn.build());
            }
        }
    }

    private Contents contents() {
        try (var connection = new RawConnection(member)) {
            var hash = connection.hash();
            var request = LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true);
            var leaseKeys = connection.lease(WAIT_TIMEOUT).leaseTimeToLive(request.build()).getKeysList().stream()
                    .map(ByteString::toStringUtf8)
                    .sorted()
                    .toList();
            return new Contents(
                    hash.getHash(), hash.getHeader().getRevision(), ctl.runOk("get --from-key a"), leaseKeys);
        }
    }

    private Path backend() {
        return member.dataDir().resolve("member/snap/db");
    }

    private List<Path> indexFiles() throws IOException {
        try (var files = Files.list(member.dataDir().resolve("member/index"))) {
            return files.toList();
        }
    }

    /// Changes a text wherever the backend has it, which includes free pages.
    private void flipLastBit(String text) throws IOException {
        var flipped = text.toCharArray();
        flipped[flipped.length - 1] = (char) (flipped[flipped.length - 1] ^ 1);
        Files.writeString(
                backend(), Files.readString(backend(), ISO_8859_1).replace(text, new String(flipped)), ISO_8859_1);
    }

    private List<String> indexFindings() throws IOException {
        var report = doctorOnDataDirs("", member);
        assertThat(report.problems()).isEmpty();
        return report.findings().stream()
                .map(Finding::check)
                .filter(List.of("no-checksums", "key-index")::contains)
                .toList();
    }

    private String damageMessage() throws IOException {
        var report = doctorOnDataDirs("", member);
        assertThat(report.problems()).containsExactly("UNSAFE directory-damaged");
        return report.messages("directory-damaged").getFirst();
    }

    private void assertExitsWithChecksumMismatch(long logOffset) throws IOException, InterruptedException {
        assertThat(member.awaitExit()).isNotZero();
        assertThat(member.logFrom(logOffset))
                .containsPattern("checksum mismatch at key revision 2[_:].*member/snap/db");
    }
}
