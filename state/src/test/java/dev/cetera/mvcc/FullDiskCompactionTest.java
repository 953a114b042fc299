package dev.cetera.mvcc;

import static dev.cetera.mvcc.IndexFixture.ALL;
import static dev.cetera.mvcc.IndexFixture.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Revision;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Compactions of generated stores on a disk that is nearly full. The oldest obsolete records are scattered among cold
/// keys, so a batch of the usual size rewrites many leaves. The newer ones, of hot keys, fill whole leaves.
final class FullDiskCompactionTest {
    private static final int PAGE_BYTES = 4096;
    private static final int HOT_KEYS = 10;

    /// What a commit of one leaf needs at most: that leaf, a neighbor, and the pages above them.
    private static final int MIN_FREE_PAGES = 8;

    /// A store with a scheduled compaction, whose backend has few free pages.
    private static final class Scenario {
        final FakeDisk disk;
        final IndexFixture fixture;
        final Compaction compaction;
        final List<KeyValue> liveKvs;
        final Map<String, List<Revision>> initialRecords;

        Scenario(long seed) throws IOException {
            var random = new Random(seed);
            disk = new FakeDisk(seed);
            fixture = new IndexFixture(disk, StoreLimits.DEFAULTS);
            int coldKeys = 600 + random.nextInt(600);
            for (int i = 0; i < coldKeys; i++) {
                write(new Operation.Put(key(HOT_KEYS + i), new byte[300 + random.nextInt(600)], 0));
            }
            fixture.commitAndMaintain();
            for (int i = 0; i < coldKeys / 6; i++) {
                int cold = HOT_KEYS + random.nextInt(coldKeys);
                write(
                        random.nextInt(4) == 0
                                ? new Operation.Delete(key(cold), key(cold + 1))
                                : new Operation.Put(key(cold), new byte[100], 0));
                for (int hot = 0; hot < HOT_KEYS; hot++) {
                    write(new Operation.Put(key(hot), new byte[700], 0));
                }
            }
            compaction = ((Outcome.Success<Compaction>)
                            fixture.store.compact(fixture.store.view().revision()))
                    .value();
            fixture.commitAndMaintain();
            liveKvs = fixture.range(ALL).kvs();
            initialRecords = records(fixture);
        }

        private void write(Operation operation) throws IOException {
            Operation.run(fixture.store, List.of(operation));
        }

        void leaveFreePages(int pages) {
            disk.limitCapacity(disk.usedBytes() + (long) pages * PAGE_BYTES);
        }

        /// Returns the number of steps.
        int finish() throws IOException {
            int steps = 1;
            while (compaction.step()) {
                steps++;
            }
            return steps;
        }

        /// Checks that a restart finds all live keys, that the checksums match, and that each key has lost only its
        /// oldest records.
        void assertIntact(FakeDisk image) throws IOException {
            image.limitCapacity(Long.MAX_VALUE);
            var restarted = new IndexFixture(image, StoreLimits.DEFAULTS);
            assertThat(restarted.range(ALL).kvs()).isEqualTo(liveKvs);
            try (var snapshot = restarted.backend.snapshot()) {
                new RecordCheck(snapshot).finish();
            }
            records(restarted)
                    .forEach((key, revisions) ->
                            assertThat(initialRecords.get(key)).endsWith(revisions.toArray(Revision[]::new)));
        }

        void assertOnlyLiveRecordsAreLeft() throws IOException {
            assertThat(records(fixture).values()).hasSize(liveKvs.size()).allMatch(revisions -> revisions.size() == 1);
            assertIntact(disk.crash());
        }
    }

    @Test
    void finishesWhereOnlyAFewLeavesFit() {
        Seeds.forEach(10, seed -> {
            var scenario = new Scenario(seed);
            scenario.leaveFreePages(MIN_FREE_PAGES + new Random(seed).nextInt(30));

            assertThat(scenario.finish()).isGreaterThan(1);
            scenario.assertOnlyLiveRecordsAreLeft();
        });
    }

    /// The free space changes between the steps, and the power fails within one of them.
    @Test
    void everyCommitLeavesAnIntactStore() {
        Seeds.forEach(20, seed -> {
            var scenario = new Scenario(seed);
            var random = new Random(seed);
            scenario.disk.failAt(scenario.disk.operations() + 1 + random.nextInt(100), Fault.CRASH);
            try {
                for (boolean hasMore = true; hasMore; ) {
                    scenario.leaveFreePages(random.nextInt(4));
                    try {
                        hasMore = scenario.compaction.step();
                    } catch (DiskFullException _) {
                        // The next step may have more space.
                    }
                }
                scenario.assertOnlyLiveRecordsAreLeft();
            } catch (SimulatedCrash _) {
                scenario.assertIntact(scenario.disk.crash());
            }
        });
    }

    @Test
    void oneBatchSufficesWithRoom() {
        Seeds.forEach(3, seed -> {
            var scenario = new Scenario(seed);
            assertThat(scenario.finish()).isOne();
            scenario.assertOnlyLiveRecordsAreLeft();
        });
    }

    /// Not even free pages can be overwritten, as on a copy-on-write file system.
    @Test
    void stepOnAFullDiskFailsAfterOneWriteAndBatchesGrowAgainWithRoom() {
        Seeds.forEach(3, seed -> {
            var scenario = new Scenario(seed);
            long lastFailure = scenario.disk.operations() + 15;
            for (long operation = scenario.disk.operations() + 1; operation <= lastFailure; operation++) {
                scenario.disk.failAt(operation, Fault.NO_SPACE);
            }
            assertThatThrownBy(scenario.compaction::step).isInstanceOf(DiskFullException.class);
            assertThat(scenario.disk.operations()).as("after halving the batch").isLessThan(lastFailure - 3);
            while (scenario.disk.operations() < lastFailure) {
                long operations = scenario.disk.operations();
                assertThatThrownBy(scenario.compaction::step).isInstanceOf(DiskFullException.class);
                assertThat(scenario.disk.operations() - operations).isOne();
            }

            assertThat(scenario.finish()).as("steps for up to 1,023 leaves").isLessThanOrEqualTo(10);
            scenario.assertOnlyLiveRecordsAreLeft();
        });
    }

    /// Returns the revisions of each key's records, oldest first.
    private static Map<String, List<Revision>> records(IndexFixture fixture) throws IOException {
        var records = new HashMap<String, List<Revision>>();
        try (var snapshot = fixture.backend.snapshot()) {
            for (var cursor = snapshot.cursor(Bucket.KEY); cursor.next(); ) {
                records.computeIfAbsent(
                                Arrays.toString(KeyValue.of(cursor.value()).key()), _ -> new ArrayList<>())
                        .add(Revision.of(cursor.key()));
            }
        }
        return records;
    }
}
