package dev.cetera.bolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Injects a power loss or a kill at every operation of a shrinking file. The file must then hold the last commit or
/// the one in progress.
class ShrinkingCrashTest {
    private static final Path FILE = Path.of("/d/db");
    private static final int SEEDS = 6;
    private static final int STEPS = 30;
    private static final int CRASH_OUTCOMES = 3;

    /// A mostly free file and its workload, both determined by the seed.
    private static final class Workload {
        final BoltOptions options;
        final FakeDisk disk;
        private final Random random;
        private final Random stepRandom;
        BoltModel before;
        BoltModel after;

        Workload(long seed) throws IOException {
            random = new Random(seed);
            var shrinkPolicy =
                    new ShrinkPolicy(4096, 0.1, 1024L * random.nextInt(1, 12), 1024L * random.nextInt(8, 100));
            options = new BoltOptions(
                    1024, BoltModel.randomFreelistForm(random), shrinkPolicy, BoltModel.randomPageMapThreshold(random));
            disk = new FakeDisk(seed);
            disk.put(FILE.resolveSibling("other"), new byte[0]);
            after = new BoltModel();
            try (var bolt = Bolt.open(disk, FILE, options.withShrinkPolicy(ShrinkPolicy.NEVER))) {
                for (int i = 0; i < 12; i++) {
                    change(bolt, 4);
                }
                deleteMostKeys(bolt);
            }
            before = after;
            stepRandom = new Random(seed);
        }

        void change(Bolt bolt, int maxChanges) throws IOException {
            before = after;
            after = before.copy();
            try (var tx = bolt.write()) {
                for (int i = random.nextInt(1, maxChanges + 1); i > 0; i--) {
                    after.applyRandomChange(random, tx);
                }
                tx.commit();
            }
            before = after;
        }

        private void deleteMostKeys(Bolt bolt) throws IOException {
            try (var tx = bolt.write()) {
                for (var bucket : after.buckets.entrySet()) {
                    var writer = tx.createBucket(BoltModel.name(bucket.getKey()));
                    for (var key : bucket.getValue().keySet().toArray(byte[][]::new)) {
                        if (random.nextInt(5) > 0) {
                            writer.delete(key);
                            bucket.getValue().remove(key);
                        }
                    }
                }
                tx.commit();
            }
        }

        /// Mostly nothing but shrinking.
        void step(Bolt bolt) throws IOException {
            if (stepRandom.nextInt(5) == 0) {
                change(bolt, 1);
            } else {
                bolt.shrink();
            }
        }
    }

    private static @Nullable String findProblem(FakeDisk recoveredDisk, Workload workload) throws IOException {
        // Each meta page must be usable as the fallback for the other.
        var bytes = ByteBuffer.wrap(recoveredDisk.bytes(FILE));
        for (int page = 0; page < 2; page++) {
            if (Meta.decode(bytes, page * 1024) instanceof Meta.Decoded.Valid(var meta)
                    && meta.bytes() > bytes.limit()) {
                return "the file ends before the last page of meta " + page;
            }
        }
        try (var bolt = Bolt.open(recoveredDisk, FILE, workload.options);
                var tx = bolt.read()) {
            var findings = tx.check();
            if (!findings.isEmpty()) {
                return findings.toString();
            }
            return workload.before.matches(tx) || workload.after.matches(tx) ? null : "neither before nor after";
        } catch (CorruptionException e) {
            return e.getMessage();
        }
    }

    @Test
    void shrinkingCommitIsAtomicUnderCrashAtAnyOperation() throws IOException {
        int truncations = 0;
        for (long seed : Seeds.range(0, SEEDS)) {
            boolean crashed = true;
            for (int operation = 1 + (int) seed % 3; crashed; operation += 3) {
                var workload = new Workload(seed);
                long size = workload.disk.size(FILE);
                crashed = crashesAt(workload, operation);
                truncations += workload.disk.kill().size(FILE) < size ? 1 : 0;
                var description = "seed " + seed + " operation " + operation;
                assertThat(findProblem(workload.disk.kill(), workload))
                        .as(description)
                        .isNull();
                for (int i = 0; i < CRASH_OUTCOMES; i++) {
                    assertThat(findProblem(workload.disk.crash(), workload))
                            .as(description)
                            .isNull();
                }
            }
        }
        assertThat(truncations).isGreaterThan(SEEDS);
    }

    /// Returns whether the workload reaches that operation and crashes there.
    private static boolean crashesAt(Workload workload, int operation) throws IOException {
        var bolt = Bolt.open(workload.disk, FILE, workload.options);
        workload.disk.failAt(workload.disk.operations() + operation, Fault.CRASH);
        try {
            for (int i = 0; i < STEPS; i++) {
                workload.step(bolt);
            }
            return false;
        } catch (SimulatedCrash _) {
            return true;
        }
    }

    @Test
    void fullDiskBeforeFirstSyncLeavesDatabaseUnchanged() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            var workload = new Workload(seed);
            var random = new Random(seed);
            var bolt = Bolt.open(workload.disk, FILE, workload.options);
            for (int i = 0; i < STEPS && bolt.isWritable(); i++) {
                if (random.nextInt(3) == 0) {
                    workload.disk.failAt(workload.disk.operations() + 1, Fault.NO_SPACE);
                }
                var previousModel = workload.after;
                try {
                    workload.step(bolt);
                } catch (IOException e) {
                    workload.after = previousModel;
                    workload.before = previousModel;
                }
                try (var tx = bolt.read()) {
                    assertThat(tx.check()).as("seed " + seed).isEmpty();
                    workload.after.assertMatches(tx, "seed " + seed);
                }
            }
        }
    }

    /// A read transaction and its expected contents.
    private record Reader(ReadTx tx, BoltModel model) {}

    @Test
    void readersKeepTheirSnapshotWhileFileShrinks() throws IOException {
        for (long seed : Seeds.range(100, 100 + SEEDS)) {
            var workload = new Workload(seed);
            var random = new Random(seed);
            List<Reader> readers = new ArrayList<>();
            try (var bolt = Bolt.open(workload.disk, FILE, workload.options)) {
                for (int i = 0; i < 4 * STEPS; i++) {
                    workload.step(bolt);
                    if (random.nextInt(4) == 0) {
                        readers.add(new Reader(bolt.read(), workload.after));
                    }
                    for (var reader : readers) {
                        assertThat(workload.disk.size(FILE)).isGreaterThanOrEqualTo(reader.tx.size());
                        reader.model.assertMatches(reader.tx, "seed " + seed);
                        assertThat(reader.tx.check()).as("seed " + seed).isEmpty();
                    }
                    if (readers.size() > random.nextInt(6)) {
                        readers.remove(random.nextInt(readers.size())).tx.close();
                    }
                }
                readers.forEach(reader -> reader.tx.close());
            }
        }
    }
}
