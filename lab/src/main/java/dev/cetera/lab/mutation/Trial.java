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
    /// @param complaint the failure message of that seed, or else the first other failure message, if any
    /// @param others the number of other seeds that failed
    /// @param nanos the elapsed time
    public record Result(long seed, @Nullable String complaint, int others, long nanos) {
        public boolean isNoticed() {
            return seed >= 0;
        }
    }

    /// The CPU time limit per seed. Without a mutation, no seed takes a tenth of it.
    private static final long SEED_NANOS = 60_000_000_000L;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /// A seed in progress.
    ///
    /// @param cpuNanos the thread's CPU time when the seed started
    /// @param began the wall-clock start time, used to detect a blocked thread
    private record Running(Thread thread, long cpuNanos, long began) {
        static Running here() {
            return new Running(Thread.currentThread(), THREADS.getCurrentThreadCpuTime(), System.nanoTime());
        }

        boolean isOverdue() {
            return THREADS.getThreadCpuTime(thread.threadId()) - cpuNanos > SEED_NANOS
                    || System.nanoTime() - began > 10 * SEED_NANOS;
        }
    }

    /// Runs the simulation with a seed.
    private final IntConsumer simulation;

    private final int seeds;
    private final Pattern noticedBy;

    @GuardedBy("this")
    private final TreeMap<Integer, String> failures = new TreeMap<>();

    @GuardedBy("this")
    private final TreeMap<Integer, Running> running = new TreeMap<>();

    @GuardedBy("this")
    private int next;

    @GuardedBy("this")
    private int first = Integer.MAX_VALUE;

    private Trial(IntConsumer simulation, int seeds, Pattern noticedBy) {
        this.simulation = simulation;
        this.seeds = seeds;
        this.noticedBy = noticedBy;
    }

    /// Runs a trial of a mutation.
    ///
    /// @param seeds the maximum number of seeds
    /// @throws MutationException if the mutation does not apply or compile
    public static Result of(Mutation mutation, int seeds) throws InterruptedException {
        var mutant = Mutant.of(mutation.edits());
        int members = mutation.members();
        IntConsumer simulation = mutation.area().equals(Mutations.AUTOPILOT)
                ? seed -> mutant.simulateAutopilot(seed, members)
                : seed -> mutant.simulate(seed, members);
        return run(simulation, seeds, mutation.noticedBy());
    }

    /// Runs a trial of the unmutated product, in which no seed should fail.
    public static Result unchanged(int members, int seeds) throws InterruptedException {
        var product = Mutant.of(List.of());
        return run(seed -> product.simulate(seed, members), seeds, Pattern.compile(""));
    }

    private static Result run(IntConsumer simulation, int seeds, Pattern noticedBy) throws InterruptedException {
        long began = System.nanoTime();
        var trial = new Trial(simulation, seeds, noticedBy);
        for (int i = Runtime.getRuntime().availableProcessors(); i > 0; i--) {
            trial.startWorker();
        }
        trial.await();
        return trial.result(System.nanoTime() - began);
    }

    private void startWorker() {
        Thread.ofPlatform().daemon(true).name("seeds").start(() -> {
            for (int seed = nextSeed(); seed >= 0 && finishSeed(seed, runSeed(seed)); seed = nextSeed()) {}
        });
    }

    private synchronized int nextSeed() {
        if (next >= Math.min(seeds, first)) {
            return -1;
        }
        running.put(next, Running.here());
        return next++;
    }

    private @Nullable String runSeed(int seed) {
        try {
            simulation.accept(seed);
            return null;
        } catch (AssertionError noticed) {
            // The cause omits the replay instructions and the trace.
            var cause = noticed.getCause();
            return String.valueOf(cause == null ? noticed : cause);
        } catch (RuntimeException | Error broken) {
            // The members are so broken that the clients or checkers themselves fail.
            return String.valueOf(broken);
        }
    }

    /// Records the result of a seed. Returns false if the seed was already abandoned.
    private synchronized boolean finishSeed(int seed, @Nullable String complaint) {
        if (running.remove(seed) == null) {
            return false;
        }
        if (complaint != null) {
            failures.put(seed, complaint);
            if (noticedBy.matcher(complaint).find()) {
                first = Math.min(first, seed);
            }
        }
        notifyAll();
        return true;
    }

    /// Waits for the trial to finish. Seeds below the detecting one run to completion, so that the result is
    /// deterministic.
    private synchronized void await() throws InterruptedException {
        while (next < Math.min(seeds, first) || !running.isEmpty()) {
            wait(1_000);
            for (var each : Map.copyOf(running).entrySet()) {
                if (each.getValue().isOverdue()) {
                    // A thread cannot be stopped, so abandon it until the JVM exits and start a replacement.
                    finishSeed(each.getKey(), "seed " + each.getKey() + " does not end");
                    startWorker();
                }
            }
        }
    }

    private synchronized Result result(long nanos) {
        boolean noticed = first < seeds;
        var shown = noticed
                ? failures.get(first)
                : failures.isEmpty() ? null : failures.firstEntry().getValue();
        return new Result(noticed ? first : -1, shown, failures.size() - (noticed ? 1 : 0), nanos);
    }
}
