package dev.cetera.lab.interop.doctor;

import static dev.cetera.lab.interop.Ceteractl.onDirectories;
import static dev.cetera.lab.interop.doctor.LiveDoctorInteropTest.FAST_START;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
import org.junit.jupiter.params.provider.ValueSource;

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
    final Evidence evidence = new Evidence();

    /// A small heap has small memtables, so few keys fill one.
    private final Program cetera = Program.underTest().with(Map.of("CETERA_JAVA_OPTS", "-Xmx128m"));

    private Member member;
    private Ceteractl ctl;

    /// What a member serves.
    private record Contents(int hash, long revision, String keyValues, List<String> leaseKeys) {}

    @BeforeEach
    void createMember() throws IOException {
        member = evidence.closing(Member.in(evidence.directory(), "solo"));
        ctl = Ceteractl.at(member);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.7"})
    void etcdTakesOverAndHandsBack(String release) throws Exception {
        var etcd = Program.etcd(release);
        var _ = start(etcd);
        member.terminate();
        var _ = start(cetera);
        fill();
        var ours = contents();
        member.terminate();
        assertThat(checks()).isEmpty();

        assertThat(start(etcd))
                .doesNotContain(".run", "member/index", "invalid file", "ignored file", "unexpected non");
        assertThat(contents()).isEqualTo(ours);
        ctl.ok("put key/10000 detached");
        ctl.ok("put by-etcd attached --lease " + LEASE);
        ctl.ok("del --prefix key/11");
        ctl.ok("put last value");
        ctl.ok("compaction --physical " + (ours.revision() + 4));
        ctl.ok("defrag");
        ctl.ok("put after compaction");
        var theirs = contents();
        assertThat(theirs.leaseKeys()).contains("by-etcd", "key/10010").doesNotContain("key/10000", "key/11000");
        member.terminate();
        assertThat(checks()).contains("no-checksums");

        assertThat(start(cetera)).contains(REBUILD, "last written by another program");
        assertThat(contents()).isEqualTo(theirs);
    }

    @Test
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
        ctl.ok("put key/10000 detached");
        var changed = hash();
        member.terminate();

        launchUntilProgressIsSaved();
        assertThat(member.terminate()).isEqualTo(143);
        assertThat(start(cetera)).contains("resuming the rebuild of the key index");
        assertThat(hash()).isEqualTo(changed);
        ctl.ok("lease revoke " + LEASE);
        assertThat(ctl.ok("get --prefix key/ --limit 1 -w fields"))
                .contains("\"Count\" : " + (LARGE_TXNS * TXN_KEYS / 10 * 9 + 1));
    }

    private Path rebuildState() {
        return member.dataDir().resolve("member/index/rebuild");
    }

    /// Launches Cetera, and returns once its rebuild has written a state other than the one that it found.
    private void launchUntilProgressIsSaved() throws IOException {
        long logged = member.logLength();
        member.launch(cetera, FAST_START);
        // The stale state is deleted before this line is logged.
        Await.await(
                "the rebuild has saved its progress",
                Cluster.PATIENCE,
                () -> member.logFrom(logged).contains(REBUILD) && Files.exists(rebuildState()));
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
        var before = contents();
        member.kill();
        assertThat(checks()).isEmpty();
        assertThat(start(cetera)).doesNotContain(REBUILD);
        assertThat(contents()).isEqualTo(before);

        ctl.ok("lease revoke " + LEASE);
        assertThat(ctl.ok("get --prefix key/ --keys-only").lines().filter(line -> !line.isEmpty()))
                .hasSize(TXNS * TXN_KEYS - before.leaseKeys().size())
                .doesNotContain(
                        before.leaseKeys().getFirst(), before.leaseKeys().getLast());
        var revoked = contents();
        member.terminate();

        for (var file : indexFiles()) {
            var bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);
        }
        assertThat(checks()).containsExactly("key-index");
        assertThat(start(cetera)).contains(REBUILD, "damaged");
        assertThat(contents()).isEqualTo(revoked);
    }

    @Test
    void aDamagedValueIsNeverServedOrCopied() throws Exception {
        var _ = start(cetera);
        ctl.ok("put first FIRST-A");
        ctl.ok("put second SECOND-A");
        fill();
        ctl.ok("user add root:secret");
        ctl.ok("user grant-role root root");
        ctl.ok("auth enable");
        var root = ctl.with("--user=root:secret", "--command-timeout=5s");
        member.terminate();

        flipLastBit("FIRST-A");
        assertThat(damage())
                .contains("checksum mismatch at key revision 2:", backend().toString());
        var _ = start(cetera);
        assertThat(root.ok("get second")).contains("SECOND-A");
        long logged = member.logLength();
        var get = root.run("get first");
        assertThat(get.code()).isNotZero();
        assertThat(get.out()).isEmpty();
        assertExitsOverTheDamage(logged);

        logged = member.logLength();
        var _ = start(cetera);
        var saved = Files.createDirectory(evidence.directory().resolve("saved"));
        assertThat(root.run("snapshot save " + saved.resolve("db")).code()).isNotZero();
        assertThat(saved).isEmptyDirectory();
        assertExitsOverTheDamage(logged);

        flipLastBit("SECOND-A");
        assertThat(damage()).contains("several records").endsWith("first damaged key revisions: 2_0, 3_0");
        flipLastBit("SECOND-@");

        for (var file : indexFiles()) {
            Files.delete(file);
        }
        Files.delete(member.dataDir().resolve("member/index"));
        logged = member.logLength();
        member.launch(cetera);
        assertExitsOverTheDamage(logged);
        assertThat(damage()).contains("checksum mismatch at key revision 2:");
    }

    /// Returns what the program logs until it is healthy.
    private String start(Program program) throws IOException, InterruptedException {
        long logged = Files.exists(member.log()) ? member.logLength() : 0;
        member.start(program, FAST_START);
        return member.logFrom(logged);
    }

    /// Writes keys, and waits until some are in index files.
    private void fill() {
        fill(TXNS);
        Await.await(
                "the index has a file", Cluster.PATIENCE, () -> !indexFiles().isEmpty());
    }

    /// Writes keys, every tenth with the lease.
    private void fill(int txns) {
        try (var connection = new RawConnection(member)) {
            var grant = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3600);
            var _ = connection.lease(Cluster.PATIENCE).leaseGrant(grant.build());
            for (int i = 0; i < txns; i++) {
                var txn = TxnRequest.newBuilder();
                for (int number = i * TXN_KEYS; number < (i + 1) * TXN_KEYS; number++) {
                    var put = PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key/" + (10_000 + number)))
                            .setValue(ByteString.copyFromUtf8(number + "v".repeat(200)))
                            .setLease(number % 10 == 0 ? LEASE : 0);
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
                }
                var _ = connection.kv(Cluster.PATIENCE).txn(txn.build());
            }
        }
    }

    private Contents contents() {
        try (var connection = new RawConnection(member)) {
            var hash = connection.hash();
            var request = LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true);
            var leaseKeys = connection.lease(Cluster.PATIENCE).leaseTimeToLive(request.build()).getKeysList().stream()
                    .map(ByteString::toStringUtf8)
                    .sorted()
                    .toList();
            return new Contents(hash.getHash(), hash.getHeader().getRevision(), ctl.ok("get --from-key a"), leaseKeys);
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

    private List<String> checks() throws IOException {
        var report = onDirectories("", member);
        assertThat(report.problems()).isEmpty();
        return report.findings().stream()
                .map(Finding::check)
                .filter(List.of("no-checksums", "key-index")::contains)
                .toList();
    }

    private String damage() throws IOException {
        var report = onDirectories("", member);
        assertThat(report.problems()).containsExactly("UNSAFE directory-damaged");
        return report.messages("directory-damaged").getFirst();
    }

    private void assertExitsOverTheDamage(long logged) throws IOException, InterruptedException {
        assertThat(member.awaitExit()).isNotZero();
        assertThat(member.logFrom(logged)).containsPattern("checksum mismatch at key revision 2[_:].*member/snap/db");
    }
}
