package dev.cetera.embed;

import dev.cetera.heap.HeapPlan;
import dev.cetera.logs.Log;
import dev.cetera.logs.MutedThreads;
import dev.cetera.warmup.IdleDetector;
import dev.cetera.warmup.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Sends a few thousand requests to a [ScratchCluster], so that the JVM has compiled the common paths before clients
/// use them. Whatever happens to the warm-up, the real member continues, and its clients wait for at most
/// [Limits#delay]. Once the member serves, the warm-up runs only while the member is [idle][IdleDetector].
///
/// Thread-safe. One thread sends the requests. Another supervises it, and never waits for the disk or a socket.
final class WarmUp {
    private static final Log LOG = Log.of("embed");
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /// How long a member that stops waits for the deletion of the temporary files.
    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(2);

    /// This many real requests have compiled the code that the member's clients use.
    private static final long SUFFICIENT_REAL_REQUESTS = 5_000;

    /// The bounds of a warm-up.
    ///
    /// @param parent the directory that receives the temporary one
    /// @param calls the number of calls after which it is complete
    /// @param delay the longest time for which it keeps a member from serving
    /// @param duration the longest time for which it runs or is paused
    /// @param freeHeapBytes the part of the maximum heap that must be unused, because no budget counts its memory
    record Limits(Path parent, long calls, Duration delay, Duration duration, long freeHeapBytes) {
        static Limits defaults() {
            var tmpDir = System.getenv().getOrDefault("TMPDIR", "");
            var javaTmpDir = System.getProperty("java.io.tmpdir");
            return new Limits(
                    Path.of(tmpDir.isEmpty() || !javaTmpDir.equals("/tmp") ? javaTmpDir : tmpDir),
                    5_000,
                    Duration.ofSeconds(5),
                    Duration.ofSeconds(45),
                    96L << 20);
        }
    }

    private final Limits limits;
    private final ScratchCluster.ClusterSpec shape;
    private final BooleanSupplier clusterServes;
    private final LongSupplier realRequests;
    private final LongSupplier realInFlight;
    private final CompletableFuture<Void> mayServe = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /// Why the warm-up stops early. The first reason counts.
    private final CompletableFuture<String> stopReason = new CompletableFuture<>();

    /// Incomplete while the warm-up is paused. Only the supervisor replaces it.
    private volatile CompletableFuture<Void> resumed = new CompletableFuture<>();

    private volatile long calls;
    private volatile @Nullable Throwable failure;

    /// Creates a warm-up.
    ///
    /// @param clusterServes whether clients can use other members instead. From the first time that it
    ///     returns false, this member serves
    /// @param realRequests the number of requests that the real member has received or replicated
    /// @param realInFlight the number of them that wait for their response
    WarmUp(
            Limits limits,
            ScratchCluster.ClusterSpec shape,
            BooleanSupplier clusterServes,
            LongSupplier realRequests,
            LongSupplier realInFlight) {
        this.limits = limits;
        this.shape = shape;
        this.clusterServes = clusterServes;
        this.realRequests = realRequests;
        this.realInFlight = realInFlight;
    }

    /// Starts the warm-up, and returns a future that completes when the member should serve clients.
    CompletableFuture<Void> start() {
        if (clusterServes.getAsBoolean()) {
            LOG.info("warming up before serving clients, for at most "
                    + limits.delay().toSeconds() + " s");
        } else {
            mayServe.complete(null);
        }
        try {
            Thread.ofPlatform().name("warm-up").daemon().start(this::supervise);
        } catch (OutOfMemoryError _) { // no thread can be started
            end();
        }
        return mayServe;
    }

    private void supervise() {
        long startNanos = System.nanoTime();
        try {
            checkHeap();
            if (!stopReason.isDone()) {
                // This also starts the JDK's timer thread, which must not inherit the muting.
                var _ = stopReason.completeOnTimeout(
                        "its time limit has passed", limits.duration().toNanos(), TimeUnit.NANOSECONDS);
                monitor(Thread.ofPlatform().name("warm-up-client").daemon().start(this::run), startNanos);
            }
        } catch (InterruptedException | RuntimeException | OutOfMemoryError error) {
            failure = error;
        } finally {
            logResult(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
            end();
        }
    }

    private void monitor(Thread client, long startNanos) throws InterruptedException {
        while (!mayServe.isDone()) {
            resumed.complete(null);
            if (client.join(POLL_INTERVAL)) {
                return;
            }
            checkHeap();
            if (stopReason.isDone()
                    || System.nanoTime() - startNanos >= limits.delay().toNanos()
                    || !clusterServes.getAsBoolean()) {
                pause();
                mayServe.complete(null);
            }
        }
        long requestsBefore = realRequests.getAsLong();
        var idleDetector = new IdleDetector(System.nanoTime(), requestsBefore);
        while (!client.join(POLL_INTERVAL)) {
            long requests = realRequests.getAsLong();
            if (requests - requestsBefore >= SUFFICIENT_REAL_REQUESTS) {
                stop("the member is under load");
            }
            checkHeap();
            if (idleDetector.sample(System.nanoTime(), requests, realInFlight.getAsLong())) {
                resumed.complete(null);
            } else {
                pause();
            }
        }
    }

    private void pause() {
        if (resumed.isDone()) {
            resumed = new CompletableFuture<>();
        }
    }

    /// Waits while the warm-up is paused, and returns whether it should continue.
    private boolean awaitResumed() {
        CompletableFuture.anyOf(resumed, stopReason).join();
        return !stopReason.isDone();
    }

    /// Returns whether the sender of the requests waits for the member to become idle.
    boolean isPaused() {
        return resumed.getNumberOfDependents() > 0;
    }

    private void checkHeap() {
        if (HeapPlan.CURRENT.unusedBytes() < limits.freeHeapBytes()) {
            stop("less than " + (limits.freeHeapBytes() >> 20) + " MiB of heap is free");
        }
    }

    private void run() {
        if (!awaitResumed()) {
            return;
        }
        try (var _ = MutedThreads.muteCurrentThread();
                var directory = ScratchDirectory.createIn(limits.parent());
                var cluster = new ScratchCluster(directory.path(), shape);
                var workload = cluster.start(this::awaitResumed)) {
            while (workload.calls() < limits.calls() && awaitResumed()) {
                workload.cycle(this::awaitResumed);
                calls = workload.calls();
            }
        } catch (IOException | InterruptedException | RuntimeException | Error error) {
            failure = error;
        }
    }

    private void logResult(long millis) {
        var progress = calls + " requests in " + millis + " ms";
        var error = failure;
        if (error != null) {
            LOG.warning("the warm-up in " + limits.parent() + " failed (" + error
                    + "); the only effect is slower first requests");
        } else if (calls >= limits.calls()) {
            LOG.info("warmed up with " + progress);
        } else {
            LOG.info("stopped warming up after " + progress + ": " + stopReason.getNow(""));
        }
    }

    private void end() {
        stop("it has ended");
        mayServe.complete(null);
        ended.complete(null);
    }

    /// Makes the warm-up end after its current burst of requests.
    void stop(String reason) {
        stopReason.complete(reason);
    }

    /// Waits a bounded time until the temporary cluster and its files are gone.
    void awaitEnd() {
        ended.copy()
                .completeOnTimeout(null, CLEANUP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }
}
