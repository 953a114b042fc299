package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.leasepb.Lease;
import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotAlarms;
import dev.cetera.disk.Disk;
import dev.cetera.lease.LeaseRow;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The revision and the IDs that `snapshot restore` gives.
class RevisionBumpTest extends DataDirFixture {
    private static final Wal.Metadata ETCDS_IDS = new Wal.Metadata(0x8e9e05c52164694dL, 0xcdf818194e3a8c32L);

    /// The change at index i of a history has the revision i + 2.
    ///
    /// @param value null for a delete
    private record Change(String key, @Nullable String value) {}

    private record Restored(Wal.Metadata ids, long revision, long compactRevision) {}

    private static final List<Change> PUTS = List.of(new Change("a", "1"), new Change("b", "1"), new Change("a", "2"));

    private int files;

    /// Writes the backend of a member that has compacted the history as etcd 3.3 does, which keeps no tombstone.
    ///
    /// @param compacted -1 for no compaction
    private Path backend(List<Change> history, long compacted) throws IOException {
        var file = directory.resolve("backend" + files++);
        try (var backend = Backend.open(Disk.real(), file)) {
            for (int i = 0; i < history.size(); i++) {
                var change = history.get(i);
                long revision = i + 2L;
                boolean isPurged = revision <= compacted
                        && (change.value == null
                                || history.subList(i + 1, (int) compacted - 1).stream()
                                        .anyMatch(later -> later.key.equals(change.key)));
                if (!isPurged) {
                    var value = change.value == null ? new byte[0] : change.value.getBytes(UTF_8);
                    backend.put(
                            Bucket.KEY,
                            change.value == null ? Revision.tombstoneKey(revision, 0) : Revision.putKey(revision, 0),
                            KeyValue.put(change.key.getBytes(UTF_8), revision, revision, 1, value, 0)
                                    .encoded());
                }
            }
            if (compacted > 0) {
                backend.put(Bucket.META, MetaKey.FINISHED_COMPACTION.bytes(), Revision.putKey(compacted, 0));
            }
            backend.consistentIndex(100 + files);
            backend.commit();
        }
        return file;
    }

    private CommandResult run(Path file, String member, String... flags) {
        var line = new ArrayList<>(
                List.of("snapshot", "restore", file.toString(), "--skip-hash-check", "--data-dir=" + path(member)));
        line.addAll(List.of(flags));
        return CommandResult.runCtl(line.toArray(String[]::new));
    }

    private Restored restore(Path file, String... flags) throws IOException {
        var member = "member" + files++;
        var result = run(file, member, flags);
        assertThat(result.code()).as(result.err()).isZero();
        var wal = Wal.read(Disk.real(), snapDir(member).resolveSibling("wal"), new Wal.SnapshotMark(1, 1));
        try (var tx = Bolt.view(Disk.real(), snapDir(member).resolve("db"))) {
            return new Restored(wal.metadata(), KeyHistory.revision(tx), KeyHistory.compactRevision(tx));
        }
    }

    @Test
    void theClusterIdDoesNotDependOnTheCompactedHistory() throws IOException {
        for (int seed = 0; seed < 12; seed++) {
            var random = new Random(seed);
            var history = new ArrayList<Change>();
            for (int i = 0; i < 2 * seed; i++) {
                history.add(new Change("k" + random.nextInt(4), random.nextInt(3) == 0 ? null : "v" + i));
            }
            long revision = history.size() + 1L;

            var restored = restore(backend(history, -1));

            assertThat(restored.revision).isEqualTo(revision + 2_000_000_000).isEqualTo(restored.compactRevision);
            assertThat(restored.ids.nodeId()).isEqualTo(ETCDS_IDS.nodeId());
            assertThat(restored.ids.clusterId()).isNotEqualTo(ETCDS_IDS.clusterId());
            for (long compacted : List.of(random.nextLong(revision) + 1, revision)) {
                assertThat(restore(backend(history, compacted)))
                        .as("seed %d, compacted at %d", seed, compacted)
                        .isEqualTo(restored);
            }
        }
    }

    private static Path withRow(Path file, Bucket bucket, byte[] key, byte[] value) throws IOException {
        try (var backend = Backend.open(Disk.real(), file)) {
            backend.put(bucket, key, value);
            backend.consistentIndex(backend.consistentIndex() + 1);
            backend.commit();
        }
        return file;
    }

    private Path withLease(long id, long remainingSeconds) throws IOException {
        var lease = Lease.newBuilder().setID(id).setTTL(60).setRemainingTTL(remainingSeconds);
        return withRow(
                backend(PUTS, -1), Bucket.LEASE, LeaseRow.key(id), lease.build().toByteArray());
    }

    private Path withAlarms(AlarmType... types) throws IOException {
        var file = backend(PUTS, -1);
        for (var type : types) {
            var alarm = AlarmMember.newBuilder().setMemberID(0x1234).setAlarm(type);
            withRow(file, Bucket.ALARM, alarm.build().toByteArray(), new byte[0]);
        }
        return file;
    }

    private List<AlarmType> alarmsOf(String member) throws IOException {
        try (var tx = Bolt.view(Disk.real(), snapDir(member).resolve("db"))) {
            return SnapshotAlarms.read(tx).stream().map(AlarmMember::getAlarm).toList();
        }
    }

    @Test
    void anotherAuthStateGivesAnotherClusterId() throws IOException {
        var withAuth = withRow(backend(PUTS, -1), Bucket.AUTH, "authEnabled".getBytes(UTF_8), new byte[] {1});

        assertThat(restore(withAuth).ids.clusterId())
                .isNotEqualTo(restore(backend(PUTS, -1)).ids.clusterId());
    }

    @Test
    void theIdsOfLeasesCountTowardsTheClusterIdAndTheirTimesDoNot() throws IOException {
        var restored = restore(withLease(7, 0));

        assertThat(List.of(restored, restore(withLease(8, 0)), restore(backend(PUTS, -1))))
                .extracting(member -> member.ids.clusterId())
                .doesNotHaveDuplicates();
        assertThat(restore(withLease(7, 30))).isEqualTo(restored);
        assertThat(restore(withLease(7, 0), "--bump-revision=0").ids).isEqualTo(ETCDS_IDS);
    }

    @Test
    void theDefaultClearsNoSpaceAndNamesTheCorruptAlarmThatItKeeps() throws IOException {
        var result = run(withAlarms(AlarmType.NOSPACE, AlarmType.CORRUPT), "new");

        assertThat(alarmsOf("new")).containsExactly(AlarmType.CORRUPT);
        assertThat(result.err()).contains("Cleared the NOSPACE alarm", "CORRUPT alarm of member 1234", "alarm disarm");
        assertThat(run(backend(PUTS, -1), "plain").err()).doesNotContain("alarm");
    }

    /// A member with an alarm refuses the writes that the others apply.
    @Test
    void onlyAKeptAlarmCountsTowardsTheClusterId() throws IOException {
        var plain = restore(backend(PUTS, -1));

        assertThat(restore(withAlarms(AlarmType.NOSPACE))).isEqualTo(plain);
        assertThat(restore(withAlarms(AlarmType.CORRUPT)).ids.clusterId()).isNotEqualTo(plain.ids.clusterId());
    }

    @Test
    void anExplicitBumpKeepsAllAlarmsAsEtcdutlDoes() throws IOException {
        var result = run(withAlarms(AlarmType.NOSPACE, AlarmType.CORRUPT), "new", "--bump-revision=0");

        assertThat(alarmsOf("new")).containsExactly(AlarmType.NOSPACE, AlarmType.CORRUPT);
        assertThat(result.err()).contains("NOSPACE alarm of member 1234", "CORRUPT alarm of member 1234");
    }

    @Test
    void anotherValueRevisionOrTokenGivesAnotherClusterId() throws IOException {
        var otherValue = List.of(PUTS.get(0), PUTS.get(1), new Change("a", "3"));
        var later = new ArrayList<>(PUTS);
        later.addAll(List.of(new Change("c", "1"), new Change("c", null)));

        assertThat(List.of(
                        restore(backend(PUTS, -1)),
                        restore(backend(otherValue, -1)),
                        restore(backend(later, -1)),
                        restore(backend(PUTS, -1), "--initial-cluster-token=second")))
                .extracting(restored -> restored.ids.clusterId())
                .doesNotHaveDuplicates();
    }

    /// Hosts with different builds must form one cluster.
    @Test
    void theClusterIdIsStable() throws IOException {
        assertThat(Long.toHexString(restore(backend(PUTS, -1)).ids.clusterId())).isEqualTo("bb6283384700e157");
    }

    @Test
    void theDefaultIsReportedWithTheWayOutOnStandardError() throws IOException {
        var result = run(backend(PUTS, -1), "new");

        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("from 4 to 2000000004", "cluster ID", "--bump-revision=0");
    }

    @Test
    void markCompactedAloneIsTheDefault() throws IOException {
        var file = backend(PUTS, -1);

        assertThat(restore(file, "--mark-compacted")).isEqualTo(restore(file));
        assertThat(run(file, "new", "--mark-compacted=false").err()).contains("--bump-revision=0 turns off both");
    }

    @Test
    void theBackendOfARestoredMemberIsRaisedAgain() throws IOException {
        assertThat(run(backend(PUTS, -1), "first").code()).isZero();

        assertThat(restore(snapDir("first").resolve("db")).revision).isEqualTo(4_000_000_004L);
    }

    @Test
    void anExplicitBumpGivesEtcdutlsRevisionAndIds() throws IOException {
        var file = backend(PUTS, -1);

        assertThat(restore(file, "--bump-revision=0")).isEqualTo(new Restored(ETCDS_IDS, 4, -1));
        assertThat(restore(file, "--bump-revision=1000000000", "--mark-compacted"))
                .isEqualTo(new Restored(ETCDS_IDS, 1_000_000_004, 1_000_000_004));
    }

    @Test
    void anExplicitBumpCountsFromTheNewestRowAndMustPassTheCompaction() throws IOException {
        var file = backend(List.of(new Change("a", "1"), new Change("b", "1"), new Change("b", null)), 4);

        assertThat(restore(file, "--bump-revision=3", "--mark-compacted")).isEqualTo(new Restored(ETCDS_IDS, 5, 5));
        assertThat(run(file, "new", "--bump-revision=2", "--mark-compacted").err())
                .contains("must exceed 2 to raise revision 4");
    }
}
