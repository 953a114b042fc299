package dev.cetera.bolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Injects a power loss at every operation of a commit. The file must then hold that commit or the previous one.
class BoltCrashTest {
    private static final Path FILE = Path.of("/d/db");
    private static final int SEEDS = 60;
    private static final int CRASH_OUTCOMES = 6;

    /// Some random commits, followed by one that meets a fault. Readers stay open across some of them.
    private static final class Workload {
        FakeDisk disk;
        final BoltOptions options;
        BoltModel before = new BoltModel();
        BoltModel after = new BoltModel();
        private final Random random;

        Workload(long seed) {
            random = new Random(seed);
            disk = new FakeDisk(seed);
            disk.put(FILE.resolveSibling("other"), new byte[0]);
            options = BoltModel.randomOptions(random);
        }

        /// Opens the file and performs the commits before the last one.
        Bolt prepare() throws IOException {
            var bolt = Bolt.open(disk, FILE, options);
            var readers = new HashMap<ReadTx, BoltModel>();
            for (int commits = random.nextInt(6); commits > 0; commits--) {
                if (random.nextInt(3) == 0) {
                    readers.put(bolt.read(), after);
                }
                commit(bolt);
            }
            for (var reader : readers.entrySet()) {
                assertThat(reader.getValue().matches(reader.getKey())).isTrue();
            }
            return bolt;
        }

        void commit(Bolt bolt) throws IOException {
            before = after;
            after = before.copy();
            try (var tx = bolt.write()) {
                for (int i = random.nextInt(4); i > 0; i--) {
                    after.applyRandomChange(random, tx);
                }
                tx.commit();
            }
        }
    }

    @Test
    void directoryEntryIsDurableEvenIfCreationWasKilled() throws IOException {
        var bucket = new byte[] {1};
        boolean killed = true;
        for (int operation = 1; killed; operation++) {
            var disk = new FakeDisk(operation);
            disk.put(FILE.resolveSibling("other"), new byte[0]);
            disk.failAt(disk.operations() + operation, Fault.CRASH);
            killed = false;
            try (var created = Bolt.open(disk, FILE, BoltOptions.DEFAULTS)) {
                assertThat(created.path()).isEqualTo(FILE);
            } catch (SimulatedCrash _) {
                killed = true;
            }
            disk = disk.kill();
            try (var bolt = Bolt.open(disk, FILE, BoltOptions.DEFAULTS);
                    var tx = bolt.write()) {
                tx.createBucket(bucket);
                tx.commit();
            }
            try (var bolt = Bolt.open(disk.crash(), FILE, BoltOptions.DEFAULTS);
                    var tx = bolt.read()) {
                assertThat(tx.bucket(bucket))
                        .as("killed at operation %s", operation)
                        .isNotNull();
            }
        }
    }

    /// Opens what is left and compares.
    ///
    /// @return what is wrong, null for nothing
    private static @Nullable String findProblem(FakeDisk recoveredDisk, Workload workload) throws IOException {
        if (!recoveredDisk.exists(FILE)) {
            return "no file";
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
    void commitIsAtomicUnderPowerLossAtAnyOperation() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            boolean crashed = true;
            for (int operation = 1; crashed; operation++) {
                var workload = new Workload(seed);
                var bolt = workload.prepare();
                workload.disk.failAt(workload.disk.operations() + operation, Fault.CRASH);
                crashed = commitCrashes(workload, bolt);
                assertThat(findProblem(workload.disk.kill(), workload)).isNull();
                for (int i = 0; i < CRASH_OUTCOMES; i++) {
                    assertThat(findProblem(workload.disk.crash(), workload))
                            .as("seed %d operation %d outcome %d", seed, operation, i)
                            .isNull();
                }
            }
        }
    }

    @Test
    void commitRecoveredAfterKillSurvivesPowerLossInNextCommit() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            for (int operation = 1; operation <= 6; operation++) {
                for (int secondOperation = 1; secondOperation <= 6; secondOperation++) {
                    killThenLosePower(seed, operation, secondOperation);
                }
            }
        }
    }

    /// The killed process's writes are readable, but not all are durable.
    private static void killThenLosePower(long seed, int operation, int secondOperation) throws IOException {
        var workload = new Workload(seed);
        var bolt = workload.prepare();
        workload.disk.failAt(workload.disk.operations() + operation, operation % 2 == 0 ? Fault.CRASH : Fault.IO_ERROR);
        try {
            workload.commit(bolt);
        } catch (SimulatedCrash | IOException _) {
            // The process has ended, but the page cache survives.
        }
        workload.disk = workload.disk.kill();
        try (var reopened = Bolt.open(workload.disk, FILE, workload.options)) {
            try (var tx = reopened.read()) {
                workload.after = workload.after.matches(tx) ? workload.after : workload.before;
            }
            workload.disk.failAt(workload.disk.operations() + secondOperation, Fault.CRASH);
            workload.commit(reopened);
            workload.before = workload.after;
        } catch (SimulatedCrash _) {
            // The power loss follows.
        }
        for (int i = 0; i < CRASH_OUTCOMES; i++) {
            assertThat(findProblem(workload.disk.crash(), workload))
                    .as("seed %d operation %d later %d outcome %d", seed, operation, secondOperation, i)
                    .isNull();
        }
    }

    private static boolean commitCrashes(Workload workload, Bolt bolt) throws IOException {
        try {
            workload.commit(bolt);
            workload.before = workload.after;
            return false;
        } catch (SimulatedCrash _) {
            return true;
        }
    }

    @Test
    void powerLossDuringCreationLeavesEmptyDatabase() throws IOException {
        for (long seed : Seeds.range(0, 200)) {
            var disk = new FakeDisk(seed);
            disk.put(FILE.resolveSibling("other"), new byte[0]);
            disk.failAt(1 + seed % 4, Fault.CRASH);
            assertThatThrownBy(() -> Bolt.open(disk, FILE, BoltOptions.DEFAULTS))
                    .isInstanceOf(SimulatedCrash.class);
            try (var bolt = Bolt.open(disk.crash(), FILE, BoltOptions.DEFAULTS);
                    var tx = bolt.read()) {
                assertThat(tx.check()).as("seed " + seed).isEmpty();
                assertThat(tx.buckets()).isEmpty();
            }
        }
    }

    /// After a failed sync, the kernel keeps the unwritten pages readable and marks them clean.
    @Test
    void newFileWhoseSyncFailedSurvivesPowerLossInFirstCommit() throws IOException {
        for (int operation = 1; operation <= 6; operation++) {
            var disk = new FakeDisk(operation);
            disk.put(FILE.resolveSibling("other"), new byte[0]);
            disk.failNextSync(FILE::equals);
            assertThatThrownBy(() -> Bolt.open(disk, FILE, BoltOptions.DEFAULTS))
                    .hasMessageContaining("Input/output error");
            var restartedDisk = disk.kill();
            try (var bolt = Bolt.open(restartedDisk, FILE, BoltOptions.DEFAULTS);
                    var tx = bolt.write()) {
                tx.createBucket(BoltModel.name("b")).put(new byte[] {1}, new byte[] {2});
                restartedDisk.failAt(restartedDisk.operations() + operation, Fault.CRASH);
                tx.commit();
            } catch (SimulatedCrash _) {
                // The power loss follows.
            }
            for (int i = 0; i < CRASH_OUTCOMES; i++) {
                try (var bolt = Bolt.open(restartedDisk.crash(), FILE, BoltOptions.DEFAULTS);
                        var tx = bolt.read()) {
                    assertThat(tx.check())
                            .as("operation %d outcome %d", operation, i)
                            .isEmpty();
                }
            }
        }
    }

    @Test
    void commitCanBeTornWithoutFsyncBeforeMetaPage() throws IOException {
        int tornCommits = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            var workload = new Workload(seed);
            var bolt = workload.prepare();
            workload.commit(bolt);
            workload.disk.skipSync(1);
            // The last operation syncs the meta page. Until then, neither the data nor the meta page is durable.
            long operations = operationsOfNextCommit(seed);
            workload.disk.failAt(workload.disk.operations() + operations, Fault.CRASH);
            assertThat(commitCrashes(workload, bolt)).isTrue();
            for (int i = 0; i < CRASH_OUTCOMES; i++) {
                tornCommits += findProblem(workload.disk.crash(), workload) == null ? 0 : 1;
            }
        }
        assertThat(tornCommits)
                .as("commits torn because the data was not synced before the meta")
                .isGreaterThan(SEEDS / 4);
    }

    private static long operationsOfNextCommit(long seed) throws IOException {
        var workload = new Workload(seed);
        var bolt = workload.prepare();
        workload.commit(bolt);
        long before = workload.disk.operations();
        workload.commit(bolt);
        return workload.disk.operations() - before;
    }

    @Test
    void fullDiskLeavesDatabaseUnchangedAndWritable() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            var workload = new Workload(seed);
            var bolt = workload.prepare();
            for (int attempt = 0; attempt < 4 && !rejectsWrites(bolt); attempt++) {
                // The file grows, pages are written, or already the sync.
                workload.disk.failAt(workload.disk.operations() + 1 + (seed + attempt) % 3, Fault.NO_SPACE);
                var previousModel = workload.after;
                if (failsWithIoError(workload, bolt)) {
                    workload.after = previousModel;
                }
            }
            if (rejectsWrites(bolt)) {
                continue;
            }
            for (int i = 0; i < 5; i++) {
                workload.commit(bolt);
                try (var tx = bolt.write()) {
                    assertThat(tx.check()).as("seed " + seed).isEmpty();
                    workload.after.assertMatches(tx, "seed " + seed);
                }
            }
            bolt.close();
            workload.before = workload.after;
            assertThat(findProblem(workload.disk.crash(), workload)).isNull();
        }
    }

    private static boolean failsWithIoError(Workload workload, Bolt bolt) {
        try {
            workload.commit(bolt);
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    private static boolean rejectsWrites(Bolt bolt) {
        try (var tx = bolt.write()) {
            return tx.txid() < 0;
        } catch (IOException e) {
            return true;
        }
    }

    @Test
    void failedFsyncRejectsAllLaterWrites() throws IOException {
        var disk = new FakeDisk(1);
        disk.put(FILE.resolveSibling("other"), new byte[0]);
        try (var bolt = Bolt.open(disk, FILE, BoltOptions.DEFAULTS)) {
            var tx = bolt.write();
            tx.createBucket(BoltModel.name("b")).put(new byte[] {1}, new byte[] {2});
            // truncate, write, sync
            disk.failAt(disk.operations() + 3, Fault.IO_ERROR);
            assertThatThrownBy(tx::commit).isInstanceOf(IOException.class);
            long operations = disk.operations();
            assertThatThrownBy(bolt::write).hasMessageContaining("an earlier commit failed");
            assertThat(disk.operations()).isEqualTo(operations);
            try (var reader = bolt.read()) {
                assertThat(reader.buckets()).isEmpty();
            }
        }
    }
}
