package dev.cetera.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapShare;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class UnsentBudgetTest {
    private static final long LIMIT = 1 << 20;

    private final RefusalLog refusals = new RefusalLog("responses", "read them", () -> 0);
    private final UnsentBudget budget =
            new UnsentBudget(LIMIT, HeapShare.fixed(8 << 20), HeapShare.fixed(8 << 20), refusals);
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Integer> admitted = new ArrayList<>();
    private final List<Integer> refused = new ArrayList<>();

    private UnsentAccount connection() {
        return new UnsentAccount(budget, (task, _) -> tasks.add(task), () -> {});
    }

    private UnsentAccount holding(long bytes) {
        var account = connection();
        account.addHeldBytes(bytes);
        return account;
    }

    private void requestStreams(int count) {
        for (int i = 0; i < count; i++) {
            int number = i;
            if (new SendPermit(connection(), SendPermit.Kind.STREAM)
                    .acquire(
                            UnsentAccount.STREAMING_BYTES,
                            4096,
                            granted -> (granted ? admitted : refused).add(number))) {
                admitted.add(number);
            }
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
        assertThat(admitted).containsExactly(0, 1, 2, 3, 4, 5);
        assertThat(refused).hasSize(12_000 - 1024).startsWith(6, 7);
        assertThat(refusals.count()).isEqualTo(refused.size());
    }

    @Test
    void mediumResponsesAndKnownReadersPassTheWaiters() {
        requestStreams(10);
        var reader = connection();
        assertThat(acquire(reader, 200_000)).isFalse();
        assertThat(acquire(reader, 60_000)).isTrue();
        assertThat(reader.onSample(0, 1 << 20, 50)).isTrue();
        assertThat(acquire(reader, 200_000)).isTrue();
    }

    private static boolean acquire(UnsentAccount account, long bytes) {
        return new SendPermit(account, SendPermit.Kind.MESSAGE).acquire(bytes, () -> {});
    }

    @Test
    void oldestAndNewestWaiterAlternate() {
        var holder = holding(2 * LIMIT);
        requestStreams(10);
        holder.close();
        runTasks();
        assertThat(admitted).containsExactly(0, 9, 1, 8, 2, 7);
    }

    @Test
    void stalledConnectionIsEvictedOnlyWhenOthersWait() {
        var holder = connection();
        assertThat(holder.onSample(LIMIT, 0, 600_000)).isTrue();
        requestStreams(10);
        assertThat(holder.onSample(LIMIT, 0, 50)).isFalse();
    }

    @Test
    void trickleStallsAfterTenSeconds() {
        var reader = connection();
        holding(2 * LIMIT);
        assertThat(reader.onSample(50_000, 1_000, 9_999)).isTrue();
        assertThat(reader.onSample(50_000, 2_000, 1)).isFalse();
    }

    @Test
    void slowReaderOfSmallChunksDoesNotWaitBehindLargeValues() {
        var slow = connection();
        assertThat(slow.onSample(LIMIT / 4 * 3, 0, 1_000)).isTrue();
        assertThat(acquire(slow, 1_000_000)).isFalse();
        assertThat(acquire(slow, 100_000)).isTrue();
    }

    @Test
    void exhaustedBudgetEvictsAtTheFirstSampleWithoutProgress() {
        var reader = connection();
        holding(3 * LIMIT);
        assertThat(reader.onSample(100_000, 300_000, 50)).isTrue();
        assertThat(reader.onSample(100_000, 300_000, 50)).isFalse();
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
