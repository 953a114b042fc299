package dev.cetera.lab.sim.runner;

import dev.cetera.lab.sim.ClusterSimulation;
import dev.cetera.lab.sim.FileSimulation;
import dev.cetera.lab.sim.Simulation;
import dev.cetera.lab.sim.autopilot.AutopilotSimulation;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.wipe.WipeSimulation;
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
    /// @param completed the number of completed seeds, including the failed one
    /// @param stuckSeed a description of the seed that did not terminate, if any
    record Result(
            long completed,
            Report sum,
            @Nullable SimulationFailure failure,
            @Nullable String stuckSeed) {}

    private final LongToIntFunction clusterSizeOfSeed;
    private final boolean onlyAutopilot;
    private final SimProgress progress;
    private final AtomicLong nextSeed = new AtomicLong();
    private final SeedWatchdog seedWatchdog = new SeedWatchdog();
    private final TreeMap<Long, Report> reports = new TreeMap<>();
    private @Nullable SimulationFailure failure;
    private @Nullable IllegalStateException simulatorError;
    private long nextSeedToSum;
    private Report sum = Report.EMPTY;

    /// Creates a runner.
    ///
    /// @param clusterSizeOfSeed maps a seed to its cluster size
    /// @param onlyAutopilot whether to skip all simulations but [AutopilotSimulation]
    Seeds(LongToIntFunction clusterSizeOfSeed, boolean onlyAutopilot, SimProgress progress) {
        this.clusterSizeOfSeed = clusterSizeOfSeed;
        this.onlyAutopilot = onlyAutopilot;
        this.progress = progress;
    }

    /// Blocks until all seeds are done, or one fails or gets stuck.
    ///
    /// @param seconds the time after which no new seed starts
    /// @throws IllegalStateException if the simulator itself failed on a seed
    Result run(long firstSeed, long count, double seconds) throws InterruptedException {
        nextSeed.set(firstSeed);
        nextSeedToSum = firstSeed;
        var workers = new ArrayList<Thread>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            workers.add(Thread.ofPlatform().name("sim-", i).daemon(true).start(() -> work(firstSeed + count, seconds)));
        }
        String stuckSeed = null;
        for (var worker : workers) {
            while (stuckSeed == null && !worker.join(Duration.ofSeconds(1))) {
                stuckSeed = seedWatchdog.pollForStuckSeed();
            }
        }
        synchronized (this) {
            if (failure == null && simulatorError != null) {
                throw simulatorError;
            }
            return new Result(nextSeedToSum - firstSeed + (failure == null ? 0 : 1), sum, failure, stuckSeed);
        }
    }

    private void work(long endSeed, double seconds) {
        while (shouldContinue() && progress.seconds() < seconds) {
            long seed = nextSeed.getAndIncrement();
            if (seed >= endSeed) {
                return;
            }
            run(seed, clusterSizeOfSeed.applyAsInt(seed));
        }
    }

    private synchronized boolean shouldContinue() {
        return failure == null && simulatorError == null;
    }

    private void run(long seed, int size) {
        seedWatchdog.register(seed, size);
        try {
            if (onlyAutopilot) {
                onSeedCompleted(seed, AutopilotSimulation.run(seed, size));
                return;
            }
            if (size == 1) {
                // Single-member seeds also run the two storage simulations, which are fast.
                var _ = Simulation.run(seed);
                FileSimulation.run(seed);
            }
            onSeedCompleted(
                    seed,
                    ClusterSimulation.run(seed, size)
                            .plus(AutopilotSimulation.run(seed, size))
                            .plus(WipeSimulation.run(seed, size)));
        } catch (SimulationFailure seedFailure) {
            onSeedFailed(seedFailure);
        } catch (RuntimeException | Error e) {
            simulatorFailed(new IllegalStateException(
                    "seed " + seed + " crashed the simulator; replay it with '"
                            + SimulationFailure.replayCommand(seed, size) + "'",
                    e));
        } finally {
            seedWatchdog.unregister();
        }
    }

    /// Adds reports in seed order, so that identical runs have identical sums.
    private synchronized void onSeedCompleted(long seed, Report report) {
        reports.put(seed, report);
        while (!reports.isEmpty() && reports.firstKey() == nextSeedToSum) {
            sum = sum.plus(reports.pollFirstEntry().getValue());
            nextSeedToSum++;
        }
        progress.onSeedCompleted(sum);
    }

    private synchronized void onSeedFailed(SimulationFailure seedFailure) {
        if (failure == null || seedFailure.seed() < failure.seed()) {
            failure = seedFailure;
        }
    }

    private synchronized void simulatorFailed(IllegalStateException error) {
        simulatorError = error;
    }
}
