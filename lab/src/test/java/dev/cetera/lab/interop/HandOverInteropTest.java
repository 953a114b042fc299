package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.HashRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.schema.Snapshot;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
class HandOverInteropTest {
    private static final int PUTS = 30_000;
    private static final int KEYS = 2_000;

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void aRealEtcdGoesOnAfterKillNine() throws Exception {
        Member member = evidence.closing(Member.in(evidence.directory(), "solo"));
        member.start(Program.underTest());
        long lease;
        HashKVResponse ours;
        try (var rawConnection = new RawConnection(member)) {
            lease = fill(rawConnection);
            ours = rawConnection.hash();
        }
        member.kill();

        // Cetera restarts first, and replays from the WAL what the backend does not have yet.
        member.start(Program.underTest());
        try (var rawConnection = new RawConnection(member)) {
            assertSame(rawConnection.hash(), ours);
            assertLeaseHoldsItsKey(rawConnection, lease);
            rawConnection.putAll(10, i -> put("ours-again", "v" + i));
            ours = rawConnection.hash();
        }
        member.kill();
        assertGoBoltReads(member, ours.getHeader().getRevision(), KEYS);

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSame(rawConnection.hash(), ours);
            assertLeaseHoldsItsKey(rawConnection, lease);
            rawConnection.putAll(100, i -> put("theirs/" + i, "by etcd " + i));
        }
    }

    /// Has etcdctl read the whole backend with Go's bolt.
    private void assertGoBoltReads(Member member, long newest, long leastKeys) throws Exception {
        var ctl = new Etcdctl(member, evidence.directory());
        String db = member.dataDir().resolve("member/snap/db").toString();
        var status = JsonParser.parseString(ctl.ok("snapshot", "status", db, "-w", "json"))
                .getAsJsonObject();
        assertThat(status.get("revision").getAsLong()).isBetween(2L, newest);
        assertThat(status.get("totalKey").getAsLong()).isGreaterThan(leastKeys);
    }

    /// Most of the file is free after a compaction, and the member shrinks it without a Defragment call.
    @Test
    void aRealEtcdGoesOnWithAFileThatHasBecomeShorter() throws Exception {
        Member member = evidence.closing(Member.in(evidence.directory(), "solo"));
        member.start(Program.underTest());
        HashKVResponse ours;
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(4_000, i -> put("big/" + i % 200, "v" + i + "x".repeat(15_000)));
            Await.await("the file is large", Duration.ofSeconds(30), () -> dbSize(rawConnection) > 50_000_000);
            KVGrpc.newBlockingStub(rawConnection.channel())
                    .compact(CompactionRequest.newBuilder()
                            .setRevision(rawConnection.hash().getHeader().getRevision())
                            .setPhysical(true)
                            .build());
            Await.await("the file is small", Duration.ofSeconds(60), () -> dbSize(rawConnection) < 12_000_000);
            ours = rawConnection.hash();
        }
        member.kill();
        assertGoBoltReads(member, ours.getHeader().getRevision(), 200);

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSame(rawConnection.hash(), ours);
            rawConnection.putAll(100, i -> put("theirs/" + i, "by etcd " + i));
        }
    }

    /// A file of this size has a page map, in pages that etcd takes for free ones and overwrites.
    @Test
    void aRealEtcdAndThisProgramTakeTurnsWithALargeFile() throws Exception {
        Member member = evidence.closing(Member.in(evidence.directory(), "solo"));
        Path db = member.dataDir().resolve("member/snap/db");
        member.start(Program.underTest());
        HashKVResponse last;
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(700, i -> put("big/" + i, "v" + i + "x".repeat(100_000)));
            Await.await("the file is large", Duration.ofSeconds(30), () -> dbSize(rawConnection) > 70_000_000);
            last = rawConnection.hash();
        }
        member.kill();
        assertThat(hasPageMap(db)).isTrue();

        for (int turn = 0; turn < 3; turn++) {
            boolean ours = turn > 0;
            member.start(ours ? Program.underTest() : Program.etcd());
            try (var rawConnection = new RawConnection(member)) {
                assertSame(rawConnection.hash(), last);
                String value = "turn " + turn + "x".repeat(2_000);
                rawConnection.putAll(200, i -> put("small/" + i, value));
                last = rawConnection.hash();
                // Hash commits the backend.
                var _ = MaintenanceGrpc.newBlockingStub(rawConnection.channel()).hash(HashRequest.getDefaultInstance());
            }
            member.kill();
            assertThat(hasPageMap(db)).isEqualTo(ours);
            assertGoBoltReads(member, last.getHeader().getRevision(), 700);
            try (var file = Snapshot.of(Disk.real(), db)) {
                assertThat(file.check()).isEmpty();
            }
        }
    }

    /// Returns whether the newer meta page has a link to a page map.
    private static boolean hasPageMap(Path db) throws IOException {
        try (InputStream in = Files.newInputStream(db)) {
            var metas = ByteBuffer.wrap(in.readNBytes(8192)).order(ByteOrder.LITTLE_ENDIAN);
            int newer = metas.getLong(64) > metas.getLong(4096 + 64) ? 0 : 4096;
            return metas.getInt(newer + 500) != 0;
        }
    }

    private static long dbSize(RawConnection rawConnection) {
        return MaintenanceGrpc.newBlockingStub(rawConnection.channel())
                .status(StatusRequest.getDefaultInstance())
                .getDbSize();
    }

    /// 30,000 puts, deletes, a compaction in the middle, a lease with a key; returns the lease.
    private static long fill(RawConnection rawConnection) throws InterruptedException {
        var kv = KVGrpc.newBlockingStub(rawConnection.channel());
        long lease = LeaseGrpc.newBlockingStub(rawConnection.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3600).build())
                .getID();
        rawConnection.putAll(PUTS / 2, i -> put("key/" + i % KEYS, "first " + i + "x".repeat(200)));
        long middle = kv.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("mortal"))
                        .setValue(ByteString.copyFromUtf8("x"))
                        .setLease(lease)
                        .build())
                .getHeader()
                .getRevision();
        rawConnection.putAll(PUTS / 2, i -> put("key/" + i * 7 % KEYS, "second " + i));
        var deleted = kv.deleteRange(DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key/10"))
                .setRangeEnd(ByteString.copyFromUtf8("key/11"))
                .build());
        assertThat(deleted.getDeleted()).isEqualTo(111);
        kv.compact(CompactionRequest.newBuilder()
                .setRevision(middle)
                .setPhysical(true)
                .build());
        rawConnection.putAll(KEYS / 2, i -> put("key/" + i * 2, "third " + i));
        return lease;
    }

    @Test
    void whatARealEtcdHasRaisedToItsVersionIsServedAtThatVersion() throws Exception {
        Member member = evidence.closing(Member.in(evidence.directory(), "solo"));
        member.start(Program.etcd());
        HashKVResponse before;
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(100, i -> put("k" + i % 10, "v" + i));
            before = rawConnection.hash();
        }
        member.kill();

        member.start(Program.underTest());
        assertThat(member.get("/version").body()).isEqualTo("{\"etcdserver\":\"3.4.45\",\"etcdcluster\":\"3.4.0\"}");
        try (var rawConnection = new RawConnection(member)) {
            assertSame(rawConnection.hash(), before);
        }
        member.kill();

        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSame(rawConnection.hash(), before);
        }
    }

    @Test
    void aDirectoryOfEtcdThreeThreeIsAdopted() throws Exception {
        Member member = member("solo", "fresh-3.3");
        member.start(Program.underTest());
        try (var rawConnection = new RawConnection(member)) {
            assertThat(value(rawConnection, "k1")).isEqualTo("v1");
            assertThat(value(rawConnection, "lk")).isEqualTo("lv");
            assertThat(value(rawConnection, "foo")).isEmpty();
            rawConnection.putAll(100, i -> put("adopted/" + i, "v" + i));
        }
        assertTheSameUnderARealEtcd(member);
    }

    @Test
    void aLogOfEtcdThreeTwoAloneIsEnough() throws Exception {
        Member member = member("solo", "fresh-3.2");
        member.start(Program.underTest());
        try (var rawConnection = new RawConnection(member)) {
            assertThat(value(rawConnection, "foo")).isEqualTo("bar");
            rawConnection.putAll(100, i -> put("adopted/" + i, "v" + i));
        }
        assertTheSameUnderARealEtcd(member);
    }

    /// A snapshot file, a WAL and a backend, with compacted history, users, roles and a raised alarm.
    @Test
    void aDirectoryWithAuthenticationAsksItsUsersForTheirPasswords() throws Exception {
        Member member = member("rich", "rich-3.3");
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
    void aSnapshotWithoutItsBoltFileIsRefusedAndLeftAlone() throws Exception {
        Member member = member("rich", "rich-3.3");
        Files.delete(member.dataDir().resolve("member/snap/db"));
        var before = files(member);
        refusesToStart(member);
        assertThat(Files.readString(member.log())).contains("snap: snapshot file doesn't exist");
        assertThat(files(member)).isEqualTo(before);
    }

    @Test
    void aDirectoryThatOursUsesIsLeftAloneByOthers() throws Exception {
        assertLeftAlone(Program.underTest(), Program.underTest(), Program.etcd());
    }

    @Test
    void aDirectoryThatARealEtcdUsesIsLeftAloneByOurs() throws Exception {
        assertLeftAlone(Program.etcd(), Program.underTest());
    }

    /// Cetera exits at once. Go etcd opens the backend and waits for its lock indefinitely,
    /// and opens the WAL only after that.
    private void assertLeftAlone(Program user, Program... intruders) throws Exception {
        Member member = evidence.closing(Member.in(evidence.directory(), "solo"));
        member.start(user);
        var rivals = new ArrayList<Member>();
        for (Program intruder : intruders) {
            Member rival = evidence.closing(member.rival(intruder.name()));
            rival.launch(intruder);
            rivals.add(rival);
        }
        for (Member rival : rivals) {
            Await.await(
                    "the second server exits or waits for the lock",
                    Duration.ofSeconds(60),
                    () -> !rival.alive() || (rival.program().name().equals("etcd") && hasOpen(rival, "/snap/db")));
        }
        try (var rawConnection = new RawConnection(member)) {
            rawConnection.putAll(100, i -> put("k", "v" + i));
            assertThat(rawConnection.hash().getHeader().getRevision()).isEqualTo(101);
        }
        for (Member rival : rivals) {
            assertThat(rival.alive() && hasOpen(rival, ".wal"))
                    .as("the second server has opened the WAL\n" + rival.logTail())
                    .isFalse();
        }
    }

    /// Returns whether the member's process has a file open whose path has this suffix.
    private static boolean hasOpen(Member member, String ending) throws IOException {
        try (var all = Files.list(Path.of("/proc", Long.toString(member.pid()), "fd"))) {
            for (Path each : all.toList()) {
                // For a descriptor that has been closed since, this is the path of the link itself.
                if (each.toFile().getCanonicalPath().endsWith(ending)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static void refusesToStart(Member member) throws Exception {
        member.launch(Program.underTest());
        assertThat(member.awaitExit()).as(member.logTail()).isEqualTo(1);
    }

    /// Returns the contents of every file in the data directory.
    private static Map<Path, ByteString> files(Member member) throws IOException {
        var found = new TreeMap<Path, ByteString>();
        try (var all = Files.walk(member.dataDir())) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                found.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
            }
        }
        return found;
    }

    private void assertTheSameUnderARealEtcd(Member member) throws Exception {
        HashKVResponse ours;
        try (var rawConnection = new RawConnection(member)) {
            ours = rawConnection.hash();
        }
        member.kill();
        member.start(Program.etcd());
        try (var rawConnection = new RawConnection(member)) {
            assertSame(rawConnection.hash(), ours);
        }
    }

    private static void assertSame(HashKVResponse actual, HashKVResponse expected) {
        assertThat(actual.getHeader().getRevision())
                .as("revision")
                .isEqualTo(expected.getHeader().getRevision());
        assertThat(actual.getCompactRevision()).as("compacted").isEqualTo(expected.getCompactRevision());
        assertThat(actual.getHash()).as("hash").isEqualTo(expected.getHash());
    }

    private static void assertLeaseHoldsItsKey(RawConnection rawConnection, long lease) {
        var answer = LeaseGrpc.newBlockingStub(rawConnection.channel())
                .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder()
                        .setID(lease)
                        .setKeys(true)
                        .build());
        assertThat(answer.getGrantedTTL()).isEqualTo(3600);
        assertThat(answer.getKeysList()).containsExactly(ByteString.copyFromUtf8("mortal"));
    }

    private static String value(RawConnection rawConnection, String key) {
        var answer = KVGrpc.newBlockingStub(rawConnection.channel())
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build());
        return answer.getKvsCount() == 0 ? "" : answer.getKvs(0).getValue().toStringUtf8();
    }

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    /// A member whose data directory is made of the files in the test resource folder `golden`.
    private Member member(String name, String golden) throws IOException {
        Member member = evidence.closing(Member.in(evidence.directory(), name));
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
        try (InputStream from = HandOverInteropTest.class.getResourceAsStream("/golden/" + resource)) {
            if (from != null) {
                Path to = directory.resolve(Path.of(resource).getFileName());
                Files.copy(from, to);
                Files.setPosixFilePermissions(to, PosixFilePermissions.fromString("rw-------"));
            }
        }
    }
}
