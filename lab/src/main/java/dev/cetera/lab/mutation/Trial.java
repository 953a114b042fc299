package dev.cetera.lab.mutation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Runs the simulation on a mutant with successive seeds, on all processors, until the mutation is detected. Guarded by
/// its own monitor.
public final class Trial {
    /// The result of a trial.
    ///
    /// @param seed the first seed that produced the expected failure, or -1 if none did
    /// @param failureMessage the failure message of that seed, or else the first other failure message, if any
    /// @param otherFailures the number of other seeds that failed
    /// @param elapsedNanos the elapsed time
    public record Result(long seed, @Nullable String failureMessage, int otherFailures, long elapsedNanos) {
        public boolean isDetected() {
            return seed >= 0;
        }
    }

    /// The CPU time limit per seed. Without a mutation, no seed takes a tenth of it.
    private static final long SEED_CPU_LIMIT_NANOS = 60_000_000_000L;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /// A seed in progress.
    ///
    /// @param cpuNanos the thread's CPU time when the seed started
    /// @param startNanos the wall-clock start time, used to detect a blocked thread
    private record RunningSeed(Thread thread, long cpuNanos, long startNanos) {
        static RunningSeed onCurrentThread() {
            return new RunningSeed(Thread.currentThread(), THREADS.getCurrentThreadCpuTime(), System.nanoTime());
        }

        boolean isOverdue() {
            return THREADS.getThreadCpuTime(thread.threadId()) - cpuNanos > SEED_CPU_LIMIT_NANOS
                    || System.nanoTime() - startNanos > 10 * SEED_CPU_LIMIT_NANOS;
        }
    }

    /// Runs the simulation with a seed.
    private final IntConsumer simulation;

    private final int maxSeeds;
    private final Pattern expectedFailure;

    @GuardedBy("this")
    private final TreeMap<Integer, String> failures = new TreeMap<>();

    @GuardedBy("this")
    private final TreeMap<Integer, RunningSeed> running = new TreeMap<>();

    @GuardedBy("this")
    private int nextSeed;

    @GuardedBy("this")
    private int firstDetectingSeed = Integer.MAX_VALUE;

    private Trial(IntConsumer simulation, int maxSeeds, Pattern expectedFailure) {
        this.simulation = simulation;
        this.maxSeeds = maxSeeds;
        this.expectedFailure = expectedFailure;
    }

    /// Runs a trial of a mutation.
    ///
    /// @param maxSeeds the maximum number of seeds
    /// @throws MutationException if the mutation does not apply or compile
    public static Result of(Mutation mutation, int maxSeeds) throws InterruptedException {
        var mutant = Mutant.of(mutation.edits());
        int members = mutation.members();
        IntConsumer simulation = mutation.area().equals(Mutations.AUTOPILOT)
                ? seed -> mutant.simulateAutopilot(seed, members)
                : seed -> mutant.simulate(seed, members);
        return run(simulation, maxSeeds, mutation.expectedFailure());
    }

    /// Runs a trial of the unmutated product, in which no seed should fail.
    public static Result baseline(int members, int maxSeeds) throws InterruptedException {
        var product = Mutant.of(List.of());
        return run(seed -> product.simulate(seed, members), maxSeeds, Pattern.compile(""));
    }

    private static Result run(IntConsumer simulation, int maxSeeds, Pattern expectedFailure)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        var trial = new Trial(simulation, maxSeeds, expectedFailure);
        for (int i = Runtime.getRuntime().availableProcessors(); i > 0; i--) {
            trial.startWorker();
        }
        trial.await();
        return trial.result(System.nanoTime() - startNanos);
    }

    private void startWorker() {
        Thread.ofPlatform().daemon(true).name("seeds").start(() -> {
            for (int seed = claimSeed(); seed >= 0 && finishSeed(seed, runSeed(seed)); seed = claimSeed()) {}
        });
    }

    private synchronized int claimSeed() {
        if (nextSeed >= Math.min(maxSeeds, firstDetectingSeed)) {
            return -1;
        }
        running.put(nextSeed, RunningSeed.onCurrentThread());
        return nextSeed++;
    }

    private @Nullable String runSeed(int seed) {
        try {
            simulation.accept(seed);
            return null;
        } catch (AssertionError e) {
            // The cause omits the replay instructions and the trace.
            var cause = e.getCause();
            return String.valueOf(cause == null ? e : cause);
        } catch (RuntimeException | Error e) {
            // The members are so broken that the clients or checkers themselves fail.
            return String.valueOf(e);
        }
    }

    /// Records the result of a seed. Returns false if the seed was already abandoned.
    private synchronized boolean finishSeed(int seed, @Nullable String failureMessage) {
        if (running.remove(seed) == null) {
            return false;
        }
        if (failureMessage != null) {
            failures.put(seed, failureMessage);
            if (expectedFailure.matcher(failureMessage).find()) {
                firstDetectingSeed = Math.min(firstDetectingSeed, seed);
            }
        }
        notifyAll();
        return true;
    }

    /// Waits for the trial to finish. Seeds below the detecting one run to completion, so that the result is
    /// deterministic.
    private synchronized void await() throws InterruptedException {
        while (nextSeed < Math.min(maxSeeds, firstDetectingSeed) || !running.isEmpty()) {
            wait(1_000);
            for (var entry : Map.copyOf(running).entrySet()) {
                if (entry.getValue().isOverdue()) {
                    // A thread cannot be stopped, so abandon it until the JVM exits and start a replacement.
                    finishSeed(entry.getKey(), "seed " + entry.getKey() + " does not end");
                    startWorker();
                }
            }
        }
    }

    private synchronized Result result(long elapsedNanos) {
        boolean isDetected = firstDetectingSeed < maxSeeds;
        var message = isDetected
                ? failures.get(firstDetectingSeed)
                : failures.isEmpty() ? null : failures.firstEntry().getValue();
        return new Result(
                isDetected ? firstDetectingSeed : -1, message, failures.size() - (isDetected ? 1 : 0), elapsedNanos);
    }
}
