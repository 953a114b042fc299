package dev.cetera.ctl.backup.record;

import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.ctl.backup.BackupWriter;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.LogWriter;
import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.SupersededException;
import dev.cetera.ctl.rpc.ResponseStream;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Follows a cluster through one member at a time, and moves to the next endpoint whenever that member fails, stalls or
/// loses its leader. One thread calls [#run]; any thread may call [#stop].
///
/// Watch responses are requested unfragmented, because etcd takes quadratic time to fragment one with many events, such
/// as the delete of a large prefix. After a response that was too large for the heap, the next connection requests
/// fragments, and the lag can then reach minutes on etcd.
public final class Recorder {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(Follower.COMMIT_INTERVAL_MILLIS / 4);

    /// How long a watch may stay silent while the cluster has later revisions before it is abandoned.
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);

    /// The stall timeout for a fragmented watch. etcd can take minutes to compute one fragment.
    private static final Duration FRAGMENT_STALL_TIMEOUT = Duration.ofMinutes(30);

    /// The size limit for an unfragmented response. A parsed response takes several times its wire size in heap.
    private static final int MAX_UNFRAGMENTED_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 16, 1 << 20, 128 << 20);

    /// The failures that fragments may avoid: a response above that limit, or above the member's own, or one whose
    /// size the member takes too long to compute.
    private static final Pattern TOO_LARGE =
            Pattern.compile("code = ResourceExhausted|watch with fragments|the watch has stalled");

    private static final long MIN_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 5_000;

    /// Signals that a member ended or stalled a stream, or that no endpoint could be followed at the start.
    public static final class UnavailableException extends RuntimeException {
        private static final long serialVersionUID = 1;

        UnavailableException(String message) {
            super(message, null, false, false);
        }
    }

    private final RecorderSettings settings;
    private final RecorderMetrics metrics;
    private final SnapshotSchedule schedule;
    private final AuthObserver authObserver;
    private final Reminders reminders;
    private final LeaseLookups leases = new LeaseLookups();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private boolean everAttached;
    private int chain;
    private boolean useFragments;

    public Recorder(RecorderSettings settings, RecorderMetrics metrics) {
        this.settings = settings;
        this.metrics = metrics;
        this.schedule = new SnapshotSchedule(settings.snapshotInterval());
        this.authObserver = new AuthObserver(settings.warnings());
        this.reminders = new Reminders(settings);
    }

    /// Makes [#run] commit what it has received, and return.
    public void stop() {
        stopped.countDown();
    }

    /// Records into a directory until it is stopped.
    ///
    /// @throws UnavailableException if all endpoints fail before the first success, which suggests wrong settings
    /// @throws IOException if the directory cannot be written
    public void run(Disk disk, Path directory) throws IOException, InterruptedException {
        try (var destination =
                new DirectoryDestination(disk, directory, BackupWriter.open(disk, directory, settings.warnings()))) {
            // Apply retention before writing anything, in case the disk is full.
            BackgroundTasks.applyRetention(settings, destination);
            resume(destination.log());
            schedule.start(chain, destination.newestSnapshot(chain));
            metrics.recordSnapshot(schedule.newestMillis());
            followAnyMember(destination);
        }
    }

    /// Records into an archive until it is stopped, and stands by while another recorder does.
    ///
    /// @param spoolLimit the size of the waiting uploads at which the recorder stops reading
    /// @throws UnavailableException as for a directory
    /// @throws IOException if the spool cannot be written, or the store fails at the start
    public void run(Archive archive, long spoolLimit) throws IOException, InterruptedException {
        metrics.setArchive(archive);
        var standby = new Standby(archive, settings, metrics, stopped);
        var lastEnvelope = archive.resume(settings.warnings());
        while (true) {
            lastEnvelope = lastEnvelope.isPresent() ? lastEnvelope : standby.await();
            if (lastEnvelope.isEmpty()) {
                return;
            }
            everAttached |= standby.hasReachedCluster();
            try (var destination = new ArchiveDestination(archive, lastEnvelope.get(), spoolLimit, settings, metrics)) {
                resume(destination.log());
                schedule.start(0, Optional.empty());
                followAnyMember(destination);
                return;
            } catch (SupersededException e) {
                archive.discardSpool(e, settings.warnings());
            }
            standby.backOff();
            lastEnvelope = Optional.empty();
        }
    }

    private void resume(LogWriter writer) {
        chain = 0;
        if (writer.gap() == null) {
            var end = writer.committed().end();
            chain = writer.committed().chain();
            metrics.recordCommit(end.revision(), end.completeMillis());
        }
    }

    private void followAnyMember(Destination destination) throws IOException, InterruptedException {
        var endpoints = settings.cluster().endpoints();
        long backoffMillis = MIN_BACKOFF_MILLIS;
        for (int index = 0; ; index = (index + 1) % endpoints.size()) {
            var endpoint = endpoints.get(index);
            long startNanos = System.nanoTime();
            try {
                follow(endpoint, destination);
            } catch (RpcException | UnavailableException | Follower.GapException e) {
                var problem = "cannot follow " + endpoint + ": " + e.getMessage();
                if (!everAttached && index == endpoints.size() - 1) {
                    throw new UnavailableException(problem);
                }
                if (e instanceof RpcException refusal && refusal.isDenied()) {
                    authObserver.observeDenial(destination::add);
                }
                useFragments = TOO_LARGE.matcher(problem).find();
                settings.warnings().accept(useFragments ? problem + "; asking for fragments" : problem);
            }
            boolean failedFast = System.nanoTime() - startNanos < TimeUnit.MILLISECONDS.toNanos(MAX_BACKOFF_MILLIS);
            backoffMillis = failedFast ? Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS) : MIN_BACKOFF_MILLIS;
            // The commits may be the last of a lost cluster.
            destination.flush();
            do {
                destination.poll();
                if (stopped.await(backoffMillis, TimeUnit.MILLISECONDS)) {
                    return;
                }
            } while (destination.isFull());
        }
    }

    private void follow(String endpoint, Destination destination) throws IOException, InterruptedException {
        var writer = destination.log();
        var target = settings.cluster().withEndpoints(List.of(endpoint));
        var limitedTarget = useFragments ? target : target.withMaxMessageBytes(MAX_UNFRAGMENTED_BYTES);
        try (var member = new MemberConnection(limitedTarget, settings.timeout())) {
            leases.forgetRecorded();
            var follower = Follower.attach(member, writer, InstantSource.system(), metrics, leases::enqueue);
            everAttached = true;
            logChainStart(endpoint, writer);
            boolean reachable = false;
            try (var watch = member.watch(follower.revision(), useFragments);
                    var tasks = new BackgroundTasks(
                            settings,
                            destination,
                            target,
                            member,
                            chain,
                            schedule,
                            authObserver,
                            reminders,
                            leases,
                            metrics)) {
                var cancelReason = receive(watch, follower, tasks, destination);
                reachable = true;
                if (!cancelReason.isEmpty()) {
                    throw new UnavailableException(cancelReason);
                }
            } catch (RpcException | UnavailableException e) {
                follower.detach(reachable);
                throw e;
            } finally {
                metrics.setConnected(false);
            }
            follower.detach(true);
        }
    }

    private void logChainStart(String endpoint, LogWriter writer) {
        var header = writer.committed();
        if (header.chain() != chain) {
            chain = header.chain();
            metrics.recordSnapshot(0);
            if (header.gap() != Gap.NONE) {
                metrics.countGap();
                settings.warnings()
                        .accept("gap before chain " + chain + ": "
                                + header.gap().text());
            }
        }
        settings.info()
                .accept("recording chain " + chain + " from revision "
                        + header.end().revision() + " through " + endpoint);
    }

    /// Receives watch responses. Returns why the watch ends although the member is reachable, or an empty string if
    /// the recorder was stopped.
    private String receive(
            ResponseStream<WatchResponse> watch, Follower follower, BackgroundTasks tasks, Destination destination)
            throws IOException, InterruptedException {
        long lastProgressNanos = System.nanoTime();
        while (stopped.getCount() > 0) {
            ResponseStream.Received<WatchResponse> received;
            try {
                received = watch.poll(POLL_INTERVAL);
            } finally {
                tasks.drainTo(destination.log());
            }
            if (received != null) {
                var response = received.message();
                if (response.getCanceled() || response.getCompactRevision() != 0) {
                    return "the watch was canceled: "
                            + (!response.getCancelReason().isEmpty() || response.getCompactRevision() == 0
                                    ? response.getCancelReason()
                                    : "compacted at revision " + response.getCompactRevision());
                }
                metrics.setConnected(true);
                follower.accept(response, received.receivedMillis());
            } else if (watch.hasEnded()) {
                throw new UnavailableException("the member ended the watch");
            }
            if (received != null || !follower.isBehind()) {
                lastProgressNanos = System.nanoTime();
            } else if (System.nanoTime() - lastProgressNanos
                    > (useFragments ? FRAGMENT_STALL_TIMEOUT : STALL_TIMEOUT).toNanos()) {
                throw new UnavailableException("the watch has stalled at revision " + follower.revision());
            }
            follower.commitIfDue();
            destination.poll();
            if (destination.isFull()) {
                return "the spool is full; waiting for uploads";
            }
        }
        return "";
    }
}
