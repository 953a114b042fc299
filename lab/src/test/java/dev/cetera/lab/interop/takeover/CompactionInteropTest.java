package dev.cetera.lab.interop.takeover;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.interop.Namespaces;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// etcd and Cetera finish an interrupted compaction, and a large one fits in a small heap.
@Tag("interop")
@Tag("release")
class CompactionInteropTest {
    private static final Map<String, String> LATEST = Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.7");
    private static final int KEYS = 300;
    private static final int WRITES_PER_PHASE = 1_000;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member(String name) throws IOException {
        return scope.closing(Member.create(scope.directory(), name));
    }

    @Test
    void etcdAndCeteraFinishAHalfCompactedDirectory() throws Exception {
        var reference = member("reference").start(Program.etcd("3.7"));
        compact(reference, write(reference, 1), true);
        long secondRevision = write(reference, 2);
        compact(reference, secondRevision, true);
        var halfwayHash = hash(reference);
        compact(reference, write(reference, 3), true);
        var finalHash = hash(reference);
        reference.terminate();

        var member = member("m1");
        var halfCompacted = interruptSecondCompaction(member);
        for (var successor : List.of("etcd", "Cetera with its index", "Cetera without")) {
            Directories.delete(member.dataDir());
            copy(halfCompacted, member.dataDir());
            if (successor.endsWith("without")) {
                Directories.delete(member.dataDir().resolve("member/index"));
            }
            var program = successor.equals("etcd") ? Program.etcd("3.7") : Program.underTest();
            long logStart = member.logLength();
            member.start(program);
            awaitLog(member, logStart, "finished scheduled compaction");
            assertThat(member.logFrom(logStart).contains("rebuilding the key index"))
                    .as(successor)
                    .isEqualTo(successor.endsWith("without"));
            assertThat(hash(member)).as(successor).isEqualTo(halfwayHash);
            compact(member, write(member, 3), true);
            assertThat(hash(member)).as(successor).isEqualTo(finalHash);
            if (!successor.equals("etcd")) {
                var index = member.dataDir().resolve("member/index").toFile();
                Await.await("the index is merged", WAIT_TIMEOUT, () -> index.list().length == 1);
                member.terminate();
                logStart = member.logLength();
                awaitLog(member.start(program), logStart, "verified the checksums");
            }
            member.terminate();
            assertThat(revisions(member)).as(successor).isEqualTo(revisions(reference));
        }
    }

    /// Returns a copy of the directory, after the member was killed between two batches.
    private Path interruptSecondCompaction(Member member) throws Exception {
        var program = Program.underTest().withEnvironment(LATEST);
        member.start(program);
        compact(member, write(member, 1), true);
        long revision = write(member, 2);
        member.terminate();
        int records = revisions(member).size();

        member.start(program, "--compaction-batch-limit=100", "--compaction-sleep-interval=1s");
        compact(member, revision, false);
        Await.await(
                "four steps are done",
                WAIT_TIMEOUT,
                () -> member.get("/metrics")
                        .body()
                        .matches(
                                "(?s).*\netcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count [4-9]\n.*"));
        member.kill();

        assertThat(revisions(member).size()).isLessThan(records);
        try (var snapshot = Snapshot.of(Disk.real(), backend(member))) {
            assertThat(snapshot.isCompacting()).isTrue();
        }
        return copy(member.dataDir(), scope.directory().resolve("half-compacted"));
    }

    @Test
    void tenMillionObsoleteRecordsAreRemovedInAHeapOf256MiB() throws Exception {
        int keys = 1_000_000;
        int putsPerTxn = 5_000;
        var member = member("m1")
                .start(
                        Program.asShipped().withEnvironment(LATEST).withHeap("256m"),
                        "--max-txn-ops=" + putsPerTxn,
                        "--quota-backend-bytes=" + (8L << 30));
        try (var connection = new RawConnection(member)) {
            long revision = 0;
            for (long put = 0; put < 11L * keys; ) {
                var txn = TxnRequest.newBuilder();
                for (int i = 0; i < putsPerTxn; i++) {
                    txn.addSuccess(RequestOp.newBuilder()
                            .setRequestPut(PutRequest.newBuilder().setKey(key(put++ * 7919 % keys))));
                }
                revision =
                        connection.kv(WAIT_TIMEOUT).txn(txn.build()).getHeader().getRevision();
            }
            compact(member, revision, true);
            var all = RangeRequest.newBuilder()
                    .setKey(RawConnection.FIRST_KEY)
                    .setRangeEnd(RawConnection.FIRST_KEY)
                    .setCountOnly(true);
            assertThat(connection.kv(WAIT_TIMEOUT).range(all.build()).getCount())
                    .isEqualTo(keys);
        }
        member.terminate();
        assertThat(revisions(member).size()).isEqualTo(keys);
    }

    /// Puts and deletes random keys, and returns the last revision, which is a put's.
    private static long write(Member member, long seed) {
        var random = new Random(seed);
        long revision = 0;
        try (var connection = new RawConnection(member)) {
            for (int i = 0; i < WRITES_PER_PHASE; i++) {
                var kv = connection.kv(WAIT_TIMEOUT);
                int number = random.nextInt(KEYS);
                if (random.nextInt(8) == 0) {
                    var _ = kv.deleteRange(DeleteRangeRequest.newBuilder()
                            .setKey(key(number))
                            .setRangeEnd(key(number + 3))
                            .build());
                }
                var value = ByteString.copyFrom(new byte[random.nextInt(600)]);
                revision = kv.put(PutRequest.newBuilder()
                                .setKey(key(random.nextInt(KEYS)))
                                .setValue(value)
                                .build())
                        .getHeader()
                        .getRevision();
            }
        }
        return revision;
    }

    private static ByteString key(long number) {
        return ByteString.copyFromUtf8("key/" + (10_000_000 + number));
    }

    private static void compact(Member member, long revision, boolean physical) {
        try (var connection = new RawConnection(member)) {
            var _ = connection
                    .kv(Duration.ofMinutes(15))
                    .compact(CompactionRequest.newBuilder()
                            .setRevision(revision)
                            .setPhysical(physical)
                            .build());
        }
    }

    private static List<Long> hash(Member member) {
        try (var connection = new RawConnection(member)) {
            var response = connection.hash();
            return List.of(
                    (long) response.getHash(),
                    response.getCompactRevision(),
                    response.getHeader().getRevision());
        }
    }

    private static Path backend(Member member) {
        return member.dataDir().resolve("member/snap/db");
    }

    /// Returns the revisions of a stopped member's records.
    private static List<Revision> revisions(Member member) throws IOException {
        var revisions = new ArrayList<Revision>();
        try (var snapshot = Snapshot.of(Disk.real(), backend(member))) {
            for (var cursor = snapshot.cursor(Bucket.KEY); cursor.next(); ) {
                revisions.add(Revision.of(cursor.key()));
            }
        }
        return revisions;
    }

    private static void awaitLog(Member member, long offset, String text) {
        Await.await(
                member.log() + " has: " + text,
                WAIT_TIMEOUT,
                () -> member.logFrom(offset).contains(text));
    }

    private static Path copy(Path from, Path to) throws IOException, InterruptedException {
        var _ = Namespaces.run(
                new ProcessBuilder("cp", "-a", from.toString(), to.toString()).redirectErrorStream(true));
        return to;
    }
}
