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
    static final Duration MIN_TAKEOVER_DELAY = Duration.ofSeconds(15);

    private static final Duration MAX_TAKEOVER_DELAY = Duration.ofMinutes(10);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private final Archive archive;
    private final RecorderSettings settings;
    private final RecorderMetrics metrics;
    private final CountDownLatch stopped;
    private Duration takeoverDelay = MIN_TAKEOVER_DELAY;
    private long backedOffNanos;
    private Envelope lastEnvelope = Envelope.NONE;

    /// Since when the log has ended at `lastEnvelope` although there was work, as far as this recorder could observe.
    private long overdueSinceNanos;

    private boolean reachedCluster;
    private boolean standbyLogged;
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
        boolean recentlyBackedOff = !takeoverDelay.equals(MIN_TAKEOVER_DELAY)
                && System.nanoTime() - backedOffNanos < TimeUnit.HOURS.toNanos(1);
        var doubled = (recentlyBackedOff ? takeoverDelay : MIN_TAKEOVER_DELAY).multipliedBy(2);
        takeoverDelay = doubled.compareTo(MAX_TAKEOVER_DELAY) < 0 ? doubled : MAX_TAKEOVER_DELAY;
        backedOffNanos = System.nanoTime();
        reachedCluster = true;
    }

    boolean hasReachedCluster() {
        return reachedCluster;
    }

    /// Returns the end of the log when this recorder should continue it, or empty if it was stopped.
    ///
    /// @throws Recorder.UnavailableException if all endpoints fail before the first success
    Optional<Envelope> await() throws InterruptedException {
        var endpoints = settings.cluster().endpoints();
        standbyLogged = false;
        try {
            for (int index = 0; ; index = (index + 1) % endpoints.size()) {
                overdueSinceNanos = System.nanoTime();
                try {
                    return awaitViaEndpoint(endpoints.get(index));
                } catch (RpcException e) {
                    var problem = "cannot follow " + endpoints.get(index) + ": " + e.getMessage();
                    if (!reachedCluster && index == endpoints.size() - 1) {
                        throw new Recorder.UnavailableException(problem);
                    }
                    warn(problem);
                }
                if (stopped.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    return Optional.empty();
                }
            }
        } finally {
            metrics.setStandby(false);
        }
    }

    private Optional<Envelope> awaitViaEndpoint(String endpoint) throws InterruptedException {
        var target = settings.cluster().withEndpoints(List.of(endpoint));
        try (var member = new MemberConnection(target, settings.timeout());
                var auth = new AuthFingerprint(target, member, settings)) {
            do {
                try {
                    if (shouldTakeOver(member, auth)) {
                        var last = archive.checkedLastEnvelope(lastEnvelope);
                        if (last.id() == lastEnvelope.id()) {
                            return Optional.of(last);
                        }
                    }
                    lastProblem = "";
                } catch (IOException e) {
                    // The active recorder may be spooling, and gets its full time when the store is back.
                    overdueSinceNanos = System.nanoTime();
                    warn("cannot read the backup: " + IoErrors.describe(e));
                }
            } while (!stopped.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
            return Optional.empty();
        }
    }

    private boolean shouldTakeOver(MemberConnection member, AuthFingerprint auth)
            throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        var last = archive.lastEnvelope(lastEnvelope);
        boolean hasGrown = last.sequence() != lastEnvelope.sequence() || last.id() != lastEnvelope.id();
        lastEnvelope = last;
        metrics.recordUpload(last);
        if (last.released()) {
            return true;
        }
        if (!standbyLogged) {
            settings.info().accept("standing by: another recorder has written to " + archive.location());
            metrics.setStandby(true);
            standbyLogged = true;
        }
        // A slow response counts as an outage, during which the active recorder could not upload either.
        boolean slow = System.nanoTime() - startNanos > ArchiveWriter.INTERVAL.toNanos();
        if (!hasWork(member, auth) || hasGrown || slow) {
            overdueSinceNanos = System.nanoTime();
        }
        return System.nanoTime() - overdueSinceNanos >= takeoverDelay.toNanos();
    }

    private boolean hasWork(MemberConnection member, AuthFingerprint auth) throws IOException, InterruptedException {
        long now = System.currentTimeMillis();
        var head = member.head();
        reachedCluster = true;
        metrics.setClusterRevision(head.revision());
        var header = lastEnvelope.header();
        var schedule = new SnapshotSchedule(settings.snapshotInterval());
        schedule.start(header.chain(), ArchiveDestination.newestSnapshot(archive, header.chain()));
        metrics.recordSnapshot(schedule.newestMillis());
        if (head.clusterId() != header.clusterId()
                || head.revision() != header.end().revision()) {
            return true;
        }
        metrics.recordCommit(head.revision(), now);
        return schedule.isDue(now, auth.pollIfDue());
    }

    private void warn(String problem) {
        if (!problem.equals(lastProblem)) {
            settings.warnings().accept(problem);
        }
        lastProblem = problem;
    }
}
