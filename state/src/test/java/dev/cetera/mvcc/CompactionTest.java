package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CompactionTest {
    @Test
    void isBehindUntilItHasScannedTwiceTheRecordsWrittenSinceItsStart() throws IOException {
        var fixture = new IndexFixture().put(0, 300).put(0, 300);
        var store = fixture.store;
        var compaction =
                ((Outcome.Success<Compaction>) store.compact(store.view().revision())).value();
        assertThat(compaction.isBehind()).isFalse();
        fixture.put(0, 100);
        assertThat(compaction.isBehind()).isTrue();
        while (compaction.step()) {
            store.releaseObsolete();
        }
        assertThat(compaction.progress()).isEqualTo(600);
        fixture.put(0, 200);
        assertThat(compaction.isBehind()).isFalse();
        fixture.put(0, 1);
        assertThat(compaction.isBehind()).isTrue();
    }

    @Test
    void aStepScansAndRemovesABoundedNumberOfBytes() throws IOException {
        var fixture = new IndexFixture();
        for (int i = 0; i < 20; i++) {
            put(fixture, 0, 1 << 20);
        }
        var compaction = begin(fixture);

        assertThat(compaction.step()).isTrue();
        assertThat(compaction.progress()).as("half of the scanned records").isBetween(1.0, 9.0);
        assertThat(compaction.step()).isTrue();
        assertThat(compaction.removedRecords()).isBetween(1L, 18L);
        assertThat(compaction.step()).isFalse();
        assertThat(compaction.removedRecords()).isEqualTo(19);
    }

    @Test
    void theBatchLimitBoundsTheScanAndTheRemovalsOfEachStep() throws IOException {
        var compaction = begin(new IndexFixture().put(0, 100).put(0, 100));
        assertThat(compaction.step(20)).isTrue();
        assertThat(compaction.progress()).as("half of the scanned records").isEqualTo(10);
        for (boolean hasMore = true; hasMore; ) {
            long removed = compaction.removedRecords();
            hasMore = compaction.step(20);
            assertThat(compaction.removedRecords() - removed).isLessThanOrEqualTo(20);
        }
        assertThat(compaction.removedRecords()).isEqualTo(100);
    }

    /// Writers near the quota need the space before a long scan has ended.
    @ParameterizedTest
    @ValueSource(ints = {1, 16})
    void spaceIsFreedAfterTheStepsOfOneRound(int roundSteps) throws IOException {
        var fixture = new IndexFixture(new FakeDisk(1), StoreLimits.DEFAULTS.withCompactionRoundSteps(roundSteps));
        for (int i = 0; i < 500; i++) {
            put(fixture, 0, 100);
        }
        var compaction = begin(fixture);
        for (int step = 0; step < roundSteps; step++) {
            assertThat(compaction.step(10)).isTrue();
        }
        assertThat(compaction.removedRecords()).isEqualTo(10);
    }

    /// Nearly every leaf becomes empty, though its records are superseded at distant revisions.
    @ParameterizedTest
    @ValueSource(ints = {100, 5})
    void leavesOfObsoleteRecordsAreFreedUnwrittenInOneRoundOrMany(int roundSteps) throws IOException {
        var fixture = new IndexFixture(new FakeDisk(1), StoreLimits.DEFAULTS.withCompactionRoundSteps(roundSteps));
        var random = new Random(1);
        fixture.put(0, 600).compact();
        for (int i = 0; i < 6_000; i++) {
            put(fixture, random.nextInt(600), 1_000);
        }
        var compaction = begin(fixture);
        long rewrites = 0;
        for (boolean hasMore = true; hasMore; ) {
            var before = leafPages(fixture);
            hasMore = compaction.step(100);
            rewrites += leafPages(fixture).stream()
                    .filter(page -> !before.contains(page))
                    .count();
        }

        assertThat(compaction.removedRecords()).isEqualTo(6_000);
        // There were 2,000 leaves. The 600 live records are in at most as many, and each step may end within one.
        assertThat(rewrites).isLessThan(600 + 2 * 60);
    }

    private static Set<Long> leafPages(IndexFixture fixture) throws IOException {
        var pages = new HashSet<Long>();
        try (var snapshot = fixture.backend.snapshot()) {
            for (var cursor = snapshot.cursor(Bucket.KEY); cursor.next(); ) {
                pages.add(cursor.currentLeaf().pageId());
            }
        }
        return pages;
    }

    private static void put(IndexFixture fixture, int key, int bytes) throws IOException {
        Operation.run(fixture.store, List.of(new Operation.Put(IndexFixture.key(key), new byte[bytes], 0)));
    }

    private static Compaction begin(IndexFixture fixture) throws IOException {
        var compaction = ((Outcome.Success<Compaction>)
                        fixture.store.compact(fixture.store.view().revision()))
                .value();
        fixture.commitAndMaintain();
        return compaction;
    }
}
