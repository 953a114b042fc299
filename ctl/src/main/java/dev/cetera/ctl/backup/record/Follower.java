package dev.cetera.ctl.backup.record;

import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.LogWriter;
import dev.cetera.ctl.backup.Position;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Turns the responses of one watch into log commits. It commits only complete, consecutive revisions of the history
/// that the chain began with, and ends the chain when it cannot.
///
/// The watch starts at the last logged revision, not after it, so that this revision can be compared with the log.
///
/// etcd before 3.4.34 and 3.5.16 drops the deletes of a revision when it compacts at that revision, and an unsynced
/// watcher receives the remaining changes with no sign of the loss. Every commit therefore first checks whether a
/// compaction has passed the previous commit. If so, the key count must match the cluster's. Confined to one thread.
final class Follower {
    static final long COMMIT_INTERVAL_MILLIS = 200;

    /// How often a commit records that an idle cluster is still at the same revision.
    private static final long IDLE_COMMIT_MILLIS = 2_000;

    private static final int MAX_PROBES = 1024;

    /// Signals that the chain has ended, and the next follower starts a new one.
    static final class GapException extends RuntimeException {
        private static final long serialVersionUID = 1;

        GapException(Gap gap) {
            super(gap.text(), null, false, false);
        }
    }

    /// The cluster's revision was at most `revision` at `millis`.
    private record Probe(long millis, long revision) {}

    private final RevisionReader member;
    private final LogWriter writer;
    private final InstantSource clock;
    private final RecorderMetrics metrics;
    private final LongConsumer leaseListener;
    private final long clusterId;
    private final Position.Digester digester = new Position.Digester();
    /// The probes that the received revisions have not reached, oldest first.
    private final ArrayDeque<Probe> probes = new ArrayDeque<>();

    /// The last complete revision, which may not be committed yet.
    private long revision;

    private long liveKeys;
    private Position.@Nullable Digest digest;
    private long completeMillis;
    private long clusterRevision;
    /// The revision of which only some events have arrived; 0 for none.
    private long openRevision;
    /// Whether the watch may still repeat the revision at which it started.
    private boolean overlapping = true;
    /// Whether a compaction has passed the last commit, so that uncommitted revisions may lack deletes.
    private boolean mayLackDeletes;

    private long lastCheckMillis;

    private Follower(
            RevisionReader member,
            LogWriter writer,
            InstantSource clock,
            RecorderMetrics metrics,
            LongConsumer leaseListener) {
        this.member = member;
        this.writer = writer;
        this.clock = clock;
        this.metrics = metrics;
        this.leaseListener = leaseListener;
        var committed = writer.committed();
        this.clusterId = committed.clusterId();
        this.revision = committed.end().revision();
        this.liveKeys = committed.end().liveKeys();
        this.digest = committed.end().digest();
        this.completeMillis = committed.end().completeMillis();
        metrics.recordCommit(revision, completeMillis);
    }

    /// Continues the writer's chain if the cluster still has its last revision, and otherwise starts a new one.
    ///
    /// @param leaseListener receives the lease ID of each put that has one
    static Follower attach(
            RevisionReader member,
            LogWriter writer,
            InstantSource clock,
            RecorderMetrics metrics,
            LongConsumer leaseListener)
            throws IOException {
        if (writer.gap() == null) {
            var gap = gapSinceCommit(member, writer);
            if (gap != null) {
                writer.endChain(gap);
            }
        }
        while (writer.gap() != null) {
            long now = clock.millis();
            var head = member.head();
            var keyCount = member.countKeys(head.revision());
            if (keyCount.isPresent()) {
                writer.startChain(
                        head.clusterId(),
                        new Position(head.revision(), keyCount.getAsLong(), null, now, head.revision()));
            }
        }
        return new Follower(member, writer, clock, metrics, leaseListener);
    }

    private static @Nullable Gap gapSinceCommit(RevisionReader member, LogWriter writer) {
        var end = writer.committed().end();
        var head = member.head();
        if (head.clusterId() != writer.committed().clusterId()) {
            return Gap.OTHER_CLUSTER;
        }
        if (head.revision() < end.revision()) {
            return Gap.REVISION_DECREASED;
        }
        var keyCount = member.countKeys(end.revision());
        if (keyCount.isEmpty()) {
            return Gap.COMPACTED;
        }
        return keyCount.getAsLong() == end.liveKeys() ? null : Gap.OTHER_HISTORY;
    }

    /// Returns the last complete revision. Initially, this is the revision at which the watch must start.
    long revision() {
        return revision;
    }

    /// Returns whether the cluster is known to have events that have not been received yet.
    boolean isBehind() {
        return openRevision != 0 || clusterRevision > revision;
    }

    /// Processes a watch response.
    ///
    /// @param receivedMillis when the response arrived
    /// @throws GapException if the response does not continue the log
    void accept(WatchResponse response, long receivedMillis) throws IOException {
        require(response.getHeader().getClusterId() == clusterId, Gap.OTHER_CLUSTER);
        observeClusterRevision(response.getHeader().getRevision());
        for (var event : response.getEventsList()) {
            long eventRevision = event.getKv().getModRevision();
            if (openRevision != 0 && eventRevision != openRevision) {
                endRevision(receivedMillis);
            }
            if (openRevision == 0) {
                overlapping &= eventRevision == revision;
                require(overlapping || eventRevision == revision + 1, Gap.MISSING_EVENTS);
                openRevision = eventRevision;
            }
            add(event);
        }
        if (openRevision != 0 && response.getEventsCount() > 0 && !response.getFragment()) {
            endRevision(receivedMillis);
        }
    }

    private void add(Event event) throws IOException {
        boolean delete = event.getType() == Event.EventType.DELETE;
        var keyValue = event.getKv();
        var row = (delete ? KeyValue.newBuilder().setKey(keyValue.getKey()).build() : keyValue).toByteArray();
        digester.add(delete, row);
        if (keyValue.getLease() != 0) {
            leaseListener.accept(keyValue.getLease());
        }
        if (!overlapping) {
            writer.change(delete, row);
            if (delete) {
                liveKeys--;
            } else if (keyValue.getVersion() == 1) {
                liveKeys++;
            }
        }
    }

    private void endRevision(long receivedMillis) throws IOException {
        var receivedDigest = digester.finish();
        if (overlapping) {
            require(digest == null || digest.matches(receivedDigest), Gap.OTHER_HISTORY);
            digest = digest == null ? receivedDigest : digest;
            overlapping = false;
        } else {
            writer.endRevision(receivedMillis, completeMillis);
            revision++;
            digest = receivedDigest;
        }
        openRevision = 0;
        advanceCompleteTime();
        commitIfDue();
    }

    /// Probes the cluster and commits, unless the commit interval has not elapsed or a revision is partially
    /// received.
    ///
    /// @throws GapException if the received revisions are incomplete
    void commitIfDue() throws IOException {
        long now = clock.millis();
        if (openRevision == 0 && Math.abs(now - lastCheckMillis) >= COMMIT_INTERVAL_MILLIS) {
            check(now);
            if (!mayLackDeletes) {
                commit();
            }
            lastCheckMillis = clock.millis();
        }
    }

    private void check(long now) throws IOException {
        var headIfNotCompacted =
                member.headUnlessCompacted(writer.committed().end().revision());
        mayLackDeletes = headIfNotCompacted.isEmpty();
        var head = headIfNotCompacted.orElseGet(member::head);
        require(head.clusterId() == clusterId, Gap.OTHER_CLUSTER);
        require(head.revision() >= revision, Gap.REVISION_DECREASED);
        observeClusterRevision(head.revision());
        if (mayLackDeletes) {
            // If this revision is compacted too, either more events are in flight or the watch will be canceled.
            var keyCount = member.countKeys(revision);
            require(keyCount.orElse(liveKeys) == liveKeys, Gap.MISSING_EVENTS);
            mayLackDeletes = keyCount.isEmpty();
        }
        if (probes.size() < MAX_PROBES) {
            probes.add(new Probe(now, head.revision()));
        }
        advanceCompleteTime();
    }

    private void observeClusterRevision(long reportedRevision) {
        clusterRevision = Math.max(clusterRevision, reportedRevision);
        metrics.setClusterRevision(clusterRevision);
    }

    private void advanceCompleteTime() {
        while (!probes.isEmpty() && probes.getFirst().revision <= revision) {
            completeMillis = probes.removeFirst().millis;
        }
    }

    private void commit() throws IOException {
        var lastCommit = writer.committed().end();
        if (writer.hasUncommitted()
                || clusterRevision > lastCommit.highestRevision()
                || Math.abs(completeMillis - lastCommit.completeMillis()) >= IDLE_COMMIT_MILLIS) {
            writer.commit(position());
        }
        metrics.recordCommit(revision, completeMillis);
    }

    private Position position() {
        return new Position(revision, liveKeys, digest, completeMillis, clusterRevision);
    }

    /// Stops following. Complete revisions are committed even if the member is unreachable, because they may be the
    /// last of a lost cluster, unless a compaction is known to have passed them.
    ///
    /// @param reachable whether the member may still respond to a final check
    void detach(boolean reachable) throws IOException {
        if (writer.gap() != null) {
            return;
        }
        try {
            if (reachable && openRevision == 0) {
                check(clock.millis());
            }
        } finally {
            if (writer.gap() == null) {
                if (openRevision == 0 && !mayLackDeletes) {
                    writer.commit(position());
                } else {
                    rollBack();
                }
            }
        }
    }

    /// Drops the uncommitted revisions, but records the cluster's highest revision.
    private void rollBack() throws IOException {
        writer.rollBack();
        var end = writer.committed().end();
        writer.commit(
                new Position(end.revision(), end.liveKeys(), end.digest(), end.completeMillis(), clusterRevision));
    }

    private void require(boolean condition, Gap gap) throws IOException {
        if (!condition) {
            rollBack();
            writer.endChain(gap);
            throw new GapException(gap);
        }
    }
}
