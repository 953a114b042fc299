package dev.cetera.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapShare;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnsentBudgetTest {
    private static final long LIMIT = 1 << 20;

    private final RefusalLog refusals = new RefusalLog("responses", "read them", () -> 0);
    private final UnsentBudget budget = new UnsentBudget(LIMIT, HeapShare.fixed(8 << 20), refusals);
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Integer> admitted = new ArrayList<>();
    private final List<Integer> refused = new ArrayList<>();

    private UnsentAccount connection() {
        return new UnsentAccount(budget, tasks::add, () -> {});
    }

    private UnsentAccount holding(long bytes) {
        var account = connection();
        account.addHeldBytes(bytes);
        return account;
    }

    private void requestStreams(int count) {
        for (int i = 0; i < count; i++) {
            int number = i;
            SendPermit.forStream(connection()).await(4096, granted -> (granted ? admitted : refused).add(number));
        }
        runTasks();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void burstOfReadersStopsAtTheLimitAndItsOldestWaitersAreRefused() {
        requestStreams(12_000);
        assertThat(admitted).containsExactly(0, 1, 2, 3);
        assertThat(refused).hasSize(12_000 - 4 - 1024).startsWith(4, 5);
        assertThat(refusals.count()).isEqualTo(refused.size());
    }

    @Test
    void mediumResponsesAndKnownReadersPassTheWaiters() {
        requestStreams(10);
        var reader = connection();
        assertThat(SendPermit.forStream(reader).tryAcquire()).isFalse();
        assertThat(SendPermit.forBytes(reader, 60_000).tryAcquire()).isTrue();
        assertThat(reader.onSample(0, 1 << 20, 50)).isTrue();
        assertThat(SendPermit.forStream(reader).tryAcquire()).isTrue();
    }

    @Test
    void waitersAreAdmittedInOrder() {
        var holder = holding(LIMIT);
        requestStreams(10);
        holder.addHeldBytes(-LIMIT);
        runTasks();
        assertThat(admitted).containsExactly(0, 1, 2, 3);
    }

    @Test
    void stalledConnectionIsEvictedOnlyForWaitersAndTheNewestIsFirst() {
        var holder = holding(LIMIT);
        assertThat(holder.onSample(0, 0, 10_000)).isTrue();
        requestStreams(10);
        assertThat(holder.onSample(0, 0, 50)).isFalse();
        runTasks();
        assertThat(admitted).containsExactly(9, 8, 7, 6);
    }

    @Test
    void connectionsThatStallTogetherAreEvictedAtDifferentTimes() {
        var stalled = Stream.generate(() -> holding(LIMIT / 10)).limit(10).toList();
        requestStreams(100);

        var evictions = new ArrayList<Long>();
        for (int millis = 500; millis <= 5500; millis += 500) {
            evictions.add(stalled.stream()
                    .filter(account -> !account.onSample(0, 0, 500))
                    .count());
        }

        assertThat(evictions).containsExactly(0L, 0L, 0L, 0L, 0L, 2L, 2L, 2L, 2L, 2L, 0L);
    }

    @ParameterizedTest
    @CsvSource({"3, 3000", "4, 500", "6, 100"})
    void higherUsageEvictsSoonerButNotAConnectionThatReads(int halves, long stallMillis) {
        var reader = connection(); // the first has no jitter
        holding(LIMIT / 2 * halves);
        for (int i = 1; i <= 10; i++) {
            assertThat(reader.onSample(100_000, i * 300_000L, stallMillis)).isTrue();
        }
        assertThat(reader.onSample(100_000, 3_000_001, stallMillis - 1)).isTrue();
        assertThat(reader.onSample(100_000, 3_000_002, 1)).isFalse();
        assertThat(budget.usedBytes()).isEqualTo(LIMIT / 2 * halves);
    }

    @Test
    void smallResponsesCountOnlyOnceSampled() {
        var account = connection();
        account.addResponseBytes(4096);
        account.addResponseBytes(4096);
        assertThat(budget.usedBytes()).isZero();
        assertThat(account.onSample(0, 0, 50)).isTrue();
        assertThat(budget.usedBytes()).isEqualTo(8192);
    }
}
