package dev.cetera.ctl.backup.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.ctl.backup.BackupWriter;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.disk.FakeDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/// A follower against a scripted member. Each test begins with revisions 2 and 3 in the log.
final class FollowerTest implements RevisionReader {
    private static final Path DIR = Path.of("/backup");

    private final FakeDisk disk = new FakeDisk(1);
    private final BackupWriter writer = BackupWriter.open(disk, DIR, _ -> {});
    private final List<Long> leases = new ArrayList<>();
    private ModelCluster cluster = new ModelCluster();
    private long clusterId = ModelCluster.ID;
    private long compactRevision;
    private long nowMillis = 1_000_000;
    private Follower follower = attach();

    FollowerTest() throws IOException {
        cluster.txn("a=1").txn("b=1");
        send(2, 3);
        tick();
    }

    @Override
    public Head head() {
        return new Head(clusterId, cluster.revision());
    }

    @Override
    public Optional<Head> headUnlessCompacted(long revision) {
        return revision < compactRevision ? Optional.empty() : Optional.of(head());
    }

    @Override
    public OptionalLong countKeys(long revision) {
        return revision < compactRevision
                ? OptionalLong.empty()
                : OptionalLong.of(cluster.keys(revision).size());
    }

    private Follower attach() throws IOException {
        return Follower.attach(this, writer, () -> Instant.ofEpochMilli(nowMillis), new RecorderMetrics(), leases::add);
    }

    private void reconnect() throws IOException {
        follower.detach(false);
        follower = attach();
    }

    private void send(long... revisions) throws IOException {
        var events = new ArrayList<Event>();
        for (long revision : revisions) {
            events.addAll(cluster.events(revision));
        }
        send(events, false);
    }

    private void send(List<Event> events, boolean fragment) throws IOException {
        var header = ResponseHeader.newBuilder().setClusterId(clusterId).setRevision(cluster.revision());
        follower.accept(
                WatchResponse.newBuilder()
                        .setHeader(header)
                        .addAllEvents(events)
                        .setFragment(fragment)
                        .build(),
                nowMillis);
    }

    private void tick() throws IOException {
        nowMillis += Follower.COMMIT_INTERVAL_MILLIS;
        follower.commitIfDue();
    }

    /// Returns the first chain's log after revision 3, as a power loss would leave it.
    private List<String> durableLog() throws IOException {
        var crashedDisk = disk.copy().crash();
        var log = ModelCluster.logOf(
                crashedDisk, Catalog.read(crashedDisk, DIR).chains().getFirst());
        assertThat(log).startsWith("2: a", "3: b");
        return log.subList(2, log.size());
    }

    private void assertNewChain(Gap gap) throws IOException {
        reconnect();
        assertThat(writer.committed().chain()).isEqualTo(2);
        assertThat(writer.committed().gap()).isEqualTo(gap);
        assertThat(writer.committed().baseRevision()).isEqualTo(cluster.revision());
    }

    @Test
    void aFragmentedRevisionIsCommittedOnlyWhenWhole() throws IOException {
        cluster.txn("c=" + "v".repeat(2 << 20), "d=1@7", "-a");
        send(cluster.events(4).subList(0, 2), true);
        tick();
        assertThat(durableLog()).isEmpty();

        reconnect();
        assertThat(durableLog()).isEmpty();
        assertThat(writer.committed().end().highestRevision()).isEqualTo(4);
        send(3);
        send(cluster.events(4).subList(0, 1), true);
        tick();
        send(cluster.events(4).subList(1, 3), false);
        assertThat(durableLog()).containsExactly("4: c d -a");
        assertThat(leases).contains(7L);
    }

    @Test
    void pendingRevisionsAreCommittedWhenClusterIsUnreachable() throws IOException {
        cluster.txn("c=1");
        send(4);
        assertThat(durableLog()).isEmpty();
        follower.detach(false);
        assertThat(durableLog()).containsExactly("4: c");
    }

    @Test
    void aDeleteLostToACompactionEndsTheChainBeforeItsRevision() throws IOException {
        cluster.txn("c=1", "-a").txn("d=1");
        compactRevision = 4;
        send(cluster.events(4).subList(0, 1), false);
        send(5);
        assertThatThrownBy(this::tick).isInstanceOf(Follower.GapException.class);
        assertThat(durableLog()).isEmpty();
        assertNewChain(Gap.MISSING_EVENTS);
    }

    @Test
    void compactionThatDropsNoEventKeepsTheBackupChain() throws IOException {
        cluster.txn("c=1", "-a").txn("d=1");
        compactRevision = 5;
        send(4);
        tick();
        assertThat(durableLog()).as("revision 4 cannot be checked yet").isEmpty();
        send(5);
        tick();
        assertThat(durableLog()).containsExactly("4: c -a", "5: d");
    }

    @Test
    void compactionBeforeKeyCountCheckDropsPendingRevisions() throws IOException {
        cluster.txn("c=1").txn("d=1");
        compactRevision = 5;
        send(4);
        tick();
        assertNewChain(Gap.COMPACTED);
        assertThat(durableLog()).isEmpty();
    }

    @Test
    void resentRevisionMayLackItsDeletesAfterACompaction() throws IOException {
        cluster.txn("c=1", "-a").txn("d=1");
        send(4);
        reconnect();
        compactRevision = 4;
        send(cluster.events(4).subList(0, 1), false);
        send(5);
        tick();
        assertThat(durableLog()).containsExactly("4: c -a", "5: d");
    }

    @Test
    void revisionMissingFromWatchEndsTheBackupChain() throws IOException {
        cluster.txn("a=2").txn("a=3");
        assertThatThrownBy(() -> send(5)).isInstanceOf(Follower.GapException.class);
        assertNewChain(Gap.MISSING_EVENTS);
    }

    @Test
    void changedClusterIdStartsANewBackupChain() throws IOException {
        clusterId++;
        assertNewChain(Gap.OTHER_CLUSTER);
    }

    @Test
    void lowerRevisionStartsANewChainThatKeepsTheHighestRevision() throws IOException {
        cluster = new ModelCluster().txn("a=1");
        assertNewChain(Gap.REVISION_DECREASED);
        assertThat(writer.committed().end().highestRevision()).isEqualTo(3);
    }

    @Test
    void restoredClusterIsDetectedByItsKeyCount() throws IOException {
        cluster = new ModelCluster().txn("a=1").txn("a=2").txn("c=1");
        assertNewChain(Gap.OTHER_HISTORY);
    }

    @Test
    void restoredClusterIsDetectedByTheDigestOfTheLastRevision() throws IOException {
        cluster = new ModelCluster().txn("a=1").txn("b=other").txn("c=1");
        reconnect();
        assertThatThrownBy(() -> send(3, 4)).isInstanceOf(Follower.GapException.class);
        assertThat(durableLog()).isEmpty();
        assertNewChain(Gap.OTHER_HISTORY);
    }

    @Test
    void completeTimeAdvancesOnlyWhenTheLogReachesAProbedRevision() throws IOException {
        cluster.txn("c=1");
        tick();
        long probeMillis = nowMillis;
        cluster.txn("d=1");
        tick();
        send(4);
        tick();
        assertThat(follower.isBehind()).isTrue();
        assertThat(writer.committed().end().completeMillis()).isEqualTo(probeMillis);
        send(5);
        tick();
        assertThat(writer.committed().end().completeMillis()).isEqualTo(nowMillis);
    }
}
