package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.ArchiveWriter;
import dev.cetera.ctl.backup.archive.Envelope;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Waits while another recorder writes to an archive.
///
/// An idle recorder uploads nothing, so silence alone does not show that it has failed. The standby also watches the
/// cluster, and takes over when there has been work to do for some time and the log has not grown. A wrong guess is
/// harmless, because the [Archive] lets only one recorder continue. Confined to the recorder's thread.
final class Standby {
    /// Three upload intervals.
    static final Duration FIRST_PATIENCE = Duration.ofSeconds(15);

    private static final Duration LONGEST_PATIENCE = Duration.ofMinutes(10);
    private static final Duration POLL = Duration.ofSeconds(2);

    private final Archive archive;
    private final RecorderSettings settings;
    private final RecorderMetrics metrics;
    private final CountDownLatch stopped;
    private Duration patience = FIRST_PATIENCE;
    private long backedOffNanos;
    private Envelope seen = Envelope.NONE;

    /// Since when the log has ended at `seen` although there was work, as far as this recorder could observe.
    private long overdueNanos;

    private boolean everReached;
    private boolean announced;
    private String lastProblem = "";

    Standby(Archive archive, RecorderSettings settings, RecorderMetrics metrics, CountDownLatch stopped) {
        this.archive = archive;
        this.settings = settings;
        this.metrics = metrics;
        this.stopped = stopped;
    }

    /// Doubles the wait after this recorder was superseded. If uploads take longer than the wait, two recorders would
    /// otherwise take over from each other for ever. An hour without that starts over.
    void backOff() {
        boolean recent =
                !patience.equals(FIRST_PATIENCE) && System.nanoTime() - backedOffNanos < TimeUnit.HOURS.toNanos(1);
        var doubled = (recent ? patience : FIRST_PATIENCE).multipliedBy(2);
        patience = doubled.compareTo(LONGEST_PATIENCE) < 0 ? doubled : LONGEST_PATIENCE;
        backedOffNanos = System.nanoTime();
        everReached = true;
    }

    boolean hasReachedCluster() {
        return everReached;
    }

    /// Returns the end of the log when this recorder should continue it, or empty if it was stopped.
    ///
    /// @throws Recorder.UnavailableException if all endpoints fail before the first success
    Optional<Envelope> await() throws InterruptedException {
        var endpoints = settings.cluster().endpoints();
        announced = false;
        try {
            for (int next = 0; ; next = (next + 1) % endpoints.size()) {
                overdueNanos = System.nanoTime();
                try {
                    return awaitThrough(endpoints.get(next));
                } catch (RpcException e) {
                    var problem = "cannot follow " + endpoints.get(next) + ": " + e.getMessage();
                    if (!everReached && next == endpoints.size() - 1) {
                        throw new Recorder.UnavailableException(problem);
                    }
                    warn(problem);
                }
                if (stopped.await(POLL.toMillis(), TimeUnit.MILLISECONDS)) {
                    return Optional.empty();
                }
            }
        } finally {
            metrics.standby(false);
        }
    }

    private Optional<Envelope> awaitThrough(String endpoint) throws InterruptedException {
        var target = settings.cluster().at(List.of(endpoint));
        try (var member = new MemberConnection(target, settings.timeout())) {
            var auth = new AuthFingerprint(target, member, settings);
            do {
                try {
                    if (shouldTakeOver(member, auth)) {
                        var last = archive.checkedLast(seen);
                        if (last.id() == seen.id()) {
                            return Optional.of(last);
                        }
                    }
                    lastProblem = "";
                } catch (IOException e) {
                    // The active recorder may be spooling, and gets its full time when the store is back.
                    overdueNanos = System.nanoTime();
                    warn("cannot read the backup: " + IoErrors.of(e));
                }
            } while (!stopped.await(POLL.toMillis(), TimeUnit.MILLISECONDS));
            return Optional.empty();
        }
    }

    private boolean shouldTakeOver(MemberConnection member, AuthFingerprint auth)
            throws IOException, InterruptedException {
        long asked = System.nanoTime();
        var last = archive.last(seen);
        boolean grown = last.sequence() != seen.sequence() || last.id() != seen.id();
        seen = last;
        metrics.stored(last);
        if (last.released()) {
            return true;
        }
        if (!announced) {
            settings.info().accept("standing by: another recorder has written to " + archive.location());
            metrics.standby(true);
            announced = true;
        }
        // A slow response counts as an outage, during which the active recorder could not upload either.
        boolean slow = System.nanoTime() - asked > ArchiveWriter.INTERVAL.toNanos();
        if (!hasWork(member, auth) || grown || slow) {
            overdueNanos = System.nanoTime();
        }
        return System.nanoTime() - overdueNanos >= patience.toNanos();
    }

    private boolean hasWork(MemberConnection member, AuthFingerprint auth) throws IOException, InterruptedException {
        long now = System.currentTimeMillis();
        var head = member.head();
        everReached = true;
        metrics.clusterRevision(head.revision());
        var header = seen.header();
        var schedule = new SnapshotSchedule(settings.snapshotInterval());
        schedule.start(header.chain(), ArchiveDestination.newestSnapshot(archive, header.chain()));
        metrics.snapshotTaken(schedule.newestMillis());
        if (head.clusterId() != header.clusterId()
                || head.revision() != header.end().revision()) {
            return true;
        }
        metrics.committed(head.revision(), now);
        return schedule.isDue(now, auth.recent());
    }

    private void warn(String problem) {
        if (!problem.equals(lastProblem)) {
            settings.warnings().accept(problem);
        }
        lastProblem = problem;
    }
}
