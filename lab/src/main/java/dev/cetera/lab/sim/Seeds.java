package dev.cetera.lab.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/// Runs many seeds on all processors. Seeds start in order without gaps, so the reported failure is that of the lowest
/// failing seed.
final class Seeds {
    /// The result of all seeds.
    ///
    /// @param done the number of completed seeds, including the failed one
    /// @param stuck a description of the seed that did not terminate, if any
    record Result(
            long done,
            Report sum,
            @Nullable SimulationFailure failure,
            @Nullable String stuck) {}

    private final LongToIntFunction members;
    private final boolean onlyAutopilot;
    private final SimProgress progress;
    private final AtomicLong next = new AtomicLong();
    private final SeedWatchdog seedWatchdog = new SeedWatchdog();
    private final TreeMap<Long, Report> reports = new TreeMap<>();
    private @Nullable SimulationFailure failure;
    private @Nullable IllegalStateException bug;
    private long added;
    private Report sum = Report.NOTHING;

    /// Creates a runner.
    ///
    /// @param members maps a seed to its cluster size
    /// @param onlyAutopilot whether to skip all simulations but [AutopilotSimulation]
    Seeds(LongToIntFunction members, boolean onlyAutopilot, SimProgress progress) {
        this.members = members;
        this.onlyAutopilot = onlyAutopilot;
        this.progress = progress;
    }

    /// Blocks until all seeds are done, or one fails or gets stuck.
    ///
    /// @param seconds the time after which no new seed starts
    /// @throws IllegalStateException if the simulator itself failed on a seed
    Result run(long first, long count, double seconds) throws InterruptedException {
        next.set(first);
        added = first;
        var workers = new ArrayList<Thread>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            workers.add(Thread.ofPlatform().name("sim-", i).daemon(true).start(() -> work(first + count, seconds)));
        }
        String stuck = null;
        for (var worker : workers) {
            while (stuck == null && !worker.join(Duration.ofSeconds(1))) {
                stuck = seedWatchdog.stuck();
            }
        }
        synchronized (this) {
            if (failure == null && bug != null) {
                throw bug;
            }
            return new Result(added - first + (failure == null ? 0 : 1), sum, failure, stuck);
        }
    }

    private void work(long end, double seconds) {
        while (shouldContinue() && progress.seconds() < seconds) {
            long seed = next.getAndIncrement();
            if (seed >= end) {
                return;
            }
            run(seed, members.applyAsInt(seed));
        }
    }

    private synchronized boolean shouldContinue() {
        return failure == null && bug == null;
    }

    private void run(long seed, int size) {
        seedWatchdog.begin(seed, size);
        try {
            if (onlyAutopilot) {
                done(seed, AutopilotSimulation.run(seed, size));
                return;
            }
            if (size == 1) {
                // Single-member seeds also run the two storage simulations, which are fast.
                var _ = Simulation.run(seed);
                FileSimulation.run(seed);
            }
            done(seed, ClusterSimulation.run(seed, size).plus(AutopilotSimulation.run(seed, size)));
        } catch (SimulationFailure failed) {
            failed(failed);
        } catch (RuntimeException | Error unexpected) {
            simulatorFailed(new IllegalStateException(
                    "seed " + seed + " crashed the simulator; replay it with '" + SimulationFailure.replay(seed, size)
                            + "'",
                    unexpected));
        } finally {
            seedWatchdog.end();
        }
    }

    /// Adds reports in seed order, so that identical runs have identical sums.
    private synchronized void done(long seed, Report report) {
        reports.put(seed, report);
        while (!reports.isEmpty() && reports.firstKey() == added) {
            sum = sum.plus(reports.pollFirstEntry().getValue());
            added++;
        }
        progress.done(sum);
    }

    private synchronized void failed(SimulationFailure failed) {
        if (failure == null || failed.seed() < failure.seed()) {
            failure = failed;
        }
    }

    private synchronized void simulatorFailed(IllegalStateException why) {
        bug = why;
    }
}
