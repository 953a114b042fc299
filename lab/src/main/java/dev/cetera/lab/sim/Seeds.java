package dev.cetera.lab.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/// Runs many seeds on all processors. Seeds begin in their order and none is left out, so the failure that is
/// reported is that of the lowest seed that fails.
final class Seeds {
    /// What came of all of them.
    ///
    /// @param done  how many seeds were run to their end, the failed one with them
    /// @param stuck which seed does not end, and where it is
    record Result(
            long done,
            Report sum,
            @Nullable SimulationFailure failure,
            @Nullable String stuck) {}

    private final LongToIntFunction members;
    private final SimProgress progress;
    private final AtomicLong next = new AtomicLong();
    private final SeedWatchdog seedWatchdog = new SeedWatchdog();
    private final TreeMap<Long, Report> reports = new TreeMap<>();
    private @Nullable SimulationFailure failure;
    private @Nullable IllegalStateException bug;
    private long added;
    private Report sum = Report.NOTHING;

    /// @param members of the cluster of each seed
    Seeds(LongToIntFunction members, SimProgress progress) {
        this.members = members;
        this.progress = progress;
    }

    /// Blocks until all are done, or one has failed or does not end.
    ///
    /// @param seconds after which no further one begins
    /// @throws IllegalStateException when one could not be judged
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
        while (mayGoOn() && progress.seconds() < seconds) {
            long seed = next.getAndIncrement();
            if (seed >= end) {
                return;
            }
            run(seed, members.applyAsInt(seed));
        }
    }

    private synchronized boolean mayGoOn() {
        return failure == null && bug == null;
    }

    private void run(long seed, int size) {
        seedWatchdog.begin(seed, size);
        try {
            if (size == 1) {
                // A member without a network is tried on its disk alone, too, and so is a file; that takes no time.
                var _ = Simulation.run(seed);
                FileSimulation.run(seed);
            }
            done(seed, ClusterSimulation.run(seed, size));
        } catch (SimulationFailure failed) {
            failed(failed);
        } catch (RuntimeException | Error unexpected) {
            notJudged(new IllegalStateException(
                    "seed " + seed + " could not be judged; replay it with '" + SimulationFailure.replay(seed, size)
                            + "'",
                    unexpected));
        } finally {
            seedWatchdog.end();
        }
    }

    /// Sums up in the order of the seeds, so that equal runs have equal sums.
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

    private synchronized void notJudged(IllegalStateException why) {
        bug = why;
    }
}
