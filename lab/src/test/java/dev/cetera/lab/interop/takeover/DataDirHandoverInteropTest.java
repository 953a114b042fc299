package dev.cetera.lab.interop.takeover;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.physicalCompactionRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.HashRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.interop.Etcdctl;
import dev.cetera.schema.Snapshot;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Cetera and Go etcd take over each other's data directory.
@Tag("interop")
class DataDirHandoverInteropTest {
    private static final int PUTS = 30_000;
    private static final int KEYS = 2_000;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void goEtcdTakesOverTheDataDirAfterSigkill() throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest());
        long lease;
        HashKVResponse ceteraHash;
        try (var rawConnection = new RawConnection(member)) {
            lease = populate(rawConnection);
            ceteraHash = rawConnection.hash();
        }
        member.kill();

        // Cetera restarts first, and replays from the WAL what the backend does not have yet.
        member.start(Program.underTest());
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), ceteraHash);
            assertLeaseHoldsItsKey(rawConnection, lease);
            rawConnection.putAll(10, i -> put("ours-again", "v" + i));
            ceteraHash = rawConnection.hash();
        }
        member.kill();
        assertGoBoltCanRead(member, ceteraHash.getHeader().getRevision(), KEYS);

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), ceteraHash);
            assertLeaseHoldsItsKey(rawConnection, lease);
            rawConnection.putAll(100, i -> put("theirs/" + i, "by etcd " + i));
        }
    }

    /// The commits reuse pages while a download is stalled. Both the download and the backend must stay valid.
    @Test
    @Tag("release")
    void goEtcdTakesOverABackendWrittenBesideAStalledReader() throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest());
        Path saved = scope.directory().resolve("saved.db");
        HashKVResponse ceteraHash;
        try (var rawConnection = new RawConnection(member);
                var reader = new RawConnection(member);
                var out = Files.newOutputStream(saved)) {
            rawConnection.putAll(200, i -> put("big/" + i, "x".repeat(100_000)));
            var download =
                    MaintenanceGrpc.newBlockingStub(reader.channel()).snapshot(SnapshotRequest.getDefaultInstance());
            download.next().getBlob().writeTo(out);
            long sizeBefore = dbSize(rawConnection);
            var kv = KVGrpc.newBlockingStub(rawConnection.channel());
            for (int i = 0; i < 60; i++) {
                var header = kv.put(put("big/199", i + "y".repeat(500_000))).getHeader();
                var _ = kv.compact(physicalCompactionRequest(header.getRevision()));
            }
            assertThat(dbSize(rawConnection)).isLessThan(sizeBefore + 10_000_000);
            while (download.hasNext()) {
                download.next().getBlob().writeTo(out);
            }
            rawConnection.putAll(1, _ -> put("last", "v"));
            ceteraHash = rawConnection.hash();
        }
        member.kill();
        assertThat(new Etcdctl(member, scope.directory()).runOk("snapshot", "status", saved.toString(), "-w", "json"))
                .contains("\"revision\":201");
        assertGoBoltCanRead(member, ceteraHash.getHeader().getRevision(), 200);

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), ceteraHash);
            rawConnection.putAll(100, i -> put("theirs/" + i, "by etcd " + i));
        }
    }

    /// Has etcdctl read the whole backend with Go's bolt.
    private void assertGoBoltCanRead(Member member, long maxRevision, long minKeys) throws Exception {
        var ctl = new Etcdctl(member, scope.directory());
        String db = member.dataDir().resolve("member/snap/db").toString();
        var status = JsonParser.parseString(ctl.runOk("snapshot", "status", db, "-w", "json"))
                .getAsJsonObject();
        assertThat(status.get("revision").getAsLong()).isBetween(2L, maxRevision);
        assertThat(status.get("totalKey").getAsLong()).isGreaterThan(minKeys);
    }

    /// Most of the file is free after a compaction, and the member shrinks it without a Defragment call.
    @Test
    @Tag("release")
    void goEtcdTakesOverABackendShrunkByOnlineDefrag() throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest());
        HashKVResponse ceteraHash;
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(4_000, i -> put("big/" + i % 200, "v" + i + "x".repeat(15_000)));
            Await.await("the file is large", Duration.ofSeconds(30), () -> dbSize(rawConnection) > 50_000_000);
            KVGrpc.newBlockingStub(rawConnection.channel())
                    .compact(physicalCompactionRequest(
                            rawConnection.hash().getHeader().getRevision()));
            Await.await("the file is small", Duration.ofSeconds(60), () -> dbSize(rawConnection) < 12_000_000);
            ceteraHash = rawConnection.hash();
        }
        member.kill();
        assertGoBoltCanRead(member, ceteraHash.getHeader().getRevision(), 200);

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), ceteraHash);
            rawConnection.putAll(100, i -> put("theirs/" + i, "by etcd " + i));
        }
    }

    /// A file of this size has a page map, in pages that etcd takes for free ones and overwrites.
    @Test
    @Tag("release")
    void goEtcdAndCeteraAlternateOnABackendWithAPageMap() throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        Path db = member.dataDir().resolve("member/snap/db");
        member.start(Program.underTest());
        HashKVResponse lastHash;
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(700, i -> put("big/" + i, "v" + i + "x".repeat(100_000)));
            Await.await("the file is large", Duration.ofSeconds(30), () -> dbSize(rawConnection) > 70_000_000);
            lastHash = rawConnection.hash();
        }
        member.kill();
        assertThat(hasPageMap(db)).isTrue();

        for (int round = 0; round < 3; round++) {
            boolean isCetera = round > 0;
            member.start(isCetera ? Program.underTest() : Program.etcd());
            try (var rawConnection = new RawConnection(member)) {
                assertSameHash(rawConnection.hash(), lastHash);
                String value = "turn " + round + "x".repeat(2_000);
                rawConnection.putAll(200, i -> put("small/" + i, value));
                lastHash = rawConnection.hash();
                // Hash commits the backend.
                var _ = MaintenanceGrpc.newBlockingStub(rawConnection.channel()).hash(HashRequest.getDefaultInstance());
            }
            member.kill();
            assertThat(hasPageMap(db)).isEqualTo(isCetera);
            assertGoBoltCanRead(member, lastHash.getHeader().getRevision(), 700);
            try (var file = Snapshot.of(Disk.real(), db)) {
                assertThat(file.check()).isEmpty();
            }
        }
    }

    /// Returns whether the newer meta page has a link to a page map.
    private static boolean hasPageMap(Path db) throws IOException {
        try (InputStream in = Files.newInputStream(db)) {
            var metas = ByteBuffer.wrap(in.readNBytes(8192)).order(ByteOrder.LITTLE_ENDIAN);
            int newerMetaOffset = metas.getLong(64) > metas.getLong(4096 + 64) ? 0 : 4096;
            return metas.getInt(newerMetaOffset + 500) != 0;
        }
    }

    private static long dbSize(RawConnection rawConnection) {
        return MaintenanceGrpc.newBlockingStub(rawConnection.channel())
                .status(StatusRequest.getDefaultInstance())
                .getDbSize();
    }

    /// 30,000 puts, deletes, a compaction in the middle, a lease with a key; returns the lease.
    private static long populate(RawConnection rawConnection) throws InterruptedException {
        var kv = KVGrpc.newBlockingStub(rawConnection.channel());
        long lease = LeaseGrpc.newBlockingStub(rawConnection.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3600).build())
                .getID();
        rawConnection.putAll(PUTS / 2, i -> put("key/" + i % KEYS, "first " + i + "x".repeat(200)));
        long middleRevision = kv.put(PutRequest.newBuilder()
                        .setKey(copyFromUtf8("mortal"))
                        .setValue(copyFromUtf8("x"))
                        .setLease(lease)
                        .build())
                .getHeader()
                .getRevision();
        rawConnection.putAll(PUTS / 2, i -> put("key/" + i * 7 % KEYS, "second " + i));
        var deleted = kv.deleteRange(deleteRangeRequest(copyFromUtf8("key/10"), copyFromUtf8("key/11")));
        assertThat(deleted.getDeleted()).isEqualTo(111);
        kv.compact(physicalCompactionRequest(middleRevision));
        rawConnection.putAll(KEYS / 2, i -> put("key/" + i * 2, "third " + i));
        return lease;
    }

    @Test
    void dataDirOfGoEtcd34IsServedAtClusterVersion34() throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.etcd());
        HashKVResponse expectedHash;
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(100, i -> put("k" + i % 10, "v" + i));
            expectedHash = rawConnection.hash();
        }
        member.kill();

        member.start(Program.underTest());
        assertThat(member.get("/version").body()).isEqualTo("{\"etcdserver\":\"3.4.45\",\"etcdcluster\":\"3.4.0\"}");
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), expectedHash);
        }
        member.kill();

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), expectedHash);
        }
    }

    @Test
    void ceteraTakesOverAnEtcd33DataDir() throws Exception {
        Member member = memberFromGolden("solo", "fresh-3.3");
        member.start(Program.underTest());
        try (var rawConnection = new RawConnection(member)) {
            assertThat(value(rawConnection, "k1")).isEqualTo("v1");
            assertThat(value(rawConnection, "lk")).isEqualTo("lv");
            assertThat(value(rawConnection, "foo")).isEmpty();
            rawConnection.putAll(100, i -> put("adopted/" + i, "v" + i));
        }
        assertSameHashUnderGoEtcd(member);
    }

    @Test
    void ceteraRecoversFromAnEtcd32WalWithoutABackend() throws Exception {
        Member member = memberFromGolden("solo", "fresh-3.2");
        member.start(Program.underTest());
        try (var rawConnection = new RawConnection(member)) {
            assertThat(value(rawConnection, "foo")).isEqualTo("bar");
            rawConnection.putAll(100, i -> put("adopted/" + i, "v" + i));
        }
        assertSameHashUnderGoEtcd(member);
    }

    /// A snapshot file, a WAL and a backend, with compacted history, users, roles and a raised alarm.
    @Test
    void dataDirWithAuthEnabledRejectsAnonymousRequests() throws Exception {
        Member member = memberFromGolden("rich", "rich-3.3");
        // An alarm is raised in it, so it does not count as healthy.
        member.launch(Program.underTest());
        Await.await(
                "it serves",
                Duration.ofMinutes(1),
                () -> member.get("/health").body().contains("health"));
        try (var rawConnection = new RawConnection(member)) {
            assertThatThrownBy(() -> value(rawConnection, "foo")).hasMessageContaining("user name is empty");
        }
    }

    /// Where a snapshot exists the bolt file must, too: without it the directory's keys are gone, or it is one
    /// of etcd 2.
    @Test
    void snapshotWithoutBackendFailsStartupAndChangesNoFile() throws Exception {
        Member member = memberFromGolden("rich", "rich-3.3");
        Files.delete(member.dataDir().resolve("member/snap/db"));
        var filesBefore = files(member);
        assertStartFails(member);
        assertThat(Files.readString(member.log())).contains("snap: snapshot file doesn't exist");
        assertThat(files(member)).isEqualTo(filesBefore);
    }

    @Test
    void dataDirLockOfCeteraExcludesCeteraAndGoEtcd() throws Exception {
        assertLockExcludes(Program.underTest(), Program.underTest(), Program.etcd());
    }

    @Test
    void dataDirLockOfGoEtcdExcludesCetera() throws Exception {
        assertLockExcludes(Program.etcd(), Program.underTest());
    }

    /// Cetera exits at once. Go etcd opens the backend and waits for its lock indefinitely,
    /// and opens the WAL only after that.
    private void assertLockExcludes(Program owner, Program... contenderPrograms) throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(owner);
        var contenders = new ArrayList<Member>();
        for (Program contenderProgram : contenderPrograms) {
            Member contender = scope.closing(member.withSameDataDir(contenderProgram.name()));
            contender.launch(contenderProgram);
            contenders.add(contender);
        }
        for (Member contender : contenders) {
            Await.await(
                    "the second server exits or waits for the lock",
                    Duration.ofSeconds(60),
                    () -> !contender.isAlive()
                            || (contender.program().name().equals("etcd") && hasOpen(contender, "/snap/db")));
        }
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(100, i -> put("k", "v" + i));
            assertThat(rawConnection.hash().getHeader().getRevision()).isEqualTo(101);
        }
        for (Member contender : contenders) {
            assertThat(contender.isAlive() && hasOpen(contender, ".wal"))
                    .as("the second server has opened the WAL\n" + contender.logTail())
                    .isFalse();
        }
    }

    /// Returns whether the member's process has a file open whose path has this suffix.
    private static boolean hasOpen(Member member, String suffix) throws IOException {
        try (var paths = Files.list(Path.of("/proc", Long.toString(member.pid()), "fd"))) {
            for (Path descriptor : paths.toList()) {
                // For a descriptor that has been closed since, this is the path of the link itself.
                if (descriptor.toFile().getCanonicalPath().endsWith(suffix)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static void assertStartFails(Member member) throws Exception {
        member.launch(Program.underTest());
        assertThat(member.awaitExit()).as(member.logTail()).isEqualTo(1);
    }

    /// Returns the contents of every file in the data directory.
    private static Map<Path, ByteString> files(Member member) throws IOException {
        var contents = new TreeMap<Path, ByteString>();
        try (var paths = Files.walk(member.dataDir())) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                contents.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    private void assertSameHashUnderGoEtcd(Member member) throws Exception {
        HashKVResponse ceteraHash;
        try (var rawConnection = new RawConnection(member)) {
            ceteraHash = rawConnection.hash();
        }
        member.kill();
        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSameHash(rawConnection.hash(), ceteraHash);
        }
    }

    private static void assertSameHash(HashKVResponse actual, HashKVResponse expected) {
        assertThat(actual.getHeader().getRevision())
                .as("revision")
                .isEqualTo(expected.getHeader().getRevision());
        assertThat(actual.getCompactRevision()).as("compacted").isEqualTo(expected.getCompactRevision());
        assertThat(actual.getHash()).as("hash").isEqualTo(expected.getHash());
    }

    private static void assertLeaseHoldsItsKey(RawConnection rawConnection, long lease) {
        var response =
                LeaseGrpc.newBlockingStub(rawConnection.channel()).leaseTimeToLive(timeToLiveWithKeysRequest(lease));
        assertThat(response.getGrantedTTL()).isEqualTo(3600);
        assertThat(response.getKeysList()).containsExactly(copyFromUtf8("mortal"));
    }

    private static String value(RawConnection rawConnection, String key) {
        var response = KVGrpc.newBlockingStub(rawConnection.channel())
                .range(RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
        return response.getKvsCount() == 0 ? "" : response.getKvs(0).getValue().toStringUtf8();
    }

    private static PutRequest put(String key, String value) {
        return putRequest(copyFromUtf8(key), copyFromUtf8(value));
    }

    /// A member whose data directory is made of the files in the test resource folder `golden`.
    private Member memberFromGolden(String name, String golden) throws IOException {
        Member member = scope.closing(Member.create(scope.directory(), name));
        copy(golden + "/0000000000000000-0000000000000000.wal", member.dataDir().resolve("member/wal"));
        Path snap = member.dataDir().resolve("member/snap");
        copy(golden + "/0000000000000002-0000000000000027.snap", snap);
        copy(golden + "/db", snap);
        return member;
    }

    /// A file that the resource folder lacks is one that the directory never had.
    private static void copy(String resource, Path directory) throws IOException {
        Files.createDirectories(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        try (InputStream in = DataDirHandoverInteropTest.class.getResourceAsStream("/golden/" + resource)) {
            if (in != null) {
                Path target = directory.resolve(Path.of(resource).getFileName());
                Files.copy(in, target);
                Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rw-------"));
            }
        }
    }
}
