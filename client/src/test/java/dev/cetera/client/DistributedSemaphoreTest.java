package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Who holds a permit.
class DistributedSemaphoreTest extends CoordinatorFixture {
    private record Caller(int limit, CompletableFuture<Mutex.Held> permit) {}

    /// A caller with the limit 0 uses a mutex.
    @Test
    void exactlyTheCallersWithinAllLimitsAheadOfThemHold() {
        var session = Session.open(client, LONG_TTL);
        Seeds.forEach(4, seed -> {
            var random = new Random(seed * 7919);
            var name = "s" + seed;
            var queue = new ArrayList<Caller>();
            for (int step = 0; step < 40 || !queue.isEmpty(); step++) {
                if (step < 40 && (queue.isEmpty() || random.nextInt(5) < 3)) {
                    int limit = random.nextInt(8) == 0 ? random.nextInt(2) : random.nextInt(2, 6);
                    queue.add(new Caller(
                            Math.max(1, limit),
                            onThread(() -> limit == 0
                                    ? new Mutex(session, name).lock()
                                    : coordinator(LONG_TTL)
                                            .semaphore(name, limit)
                                            .acquire())));
                } else {
                    queue.remove(random.nextInt(holders(queue))).permit().join().close();
                }
                awaitKeys(name + "/", queue.size());
                int holders = holders(queue);
                for (var caller : queue.subList(0, holders)) {
                    assertThat(caller.permit()).succeedsWithin(TIMEOUT);
                }
                client.kv().get("pace");
                assertThat(queue.subList(holders, queue.size()))
                        .noneMatch(caller -> caller.permit().isDone());
            }
        });
    }

    private static int holders(List<Caller> queue) {
        int count = 0;
        for (int room = Integer.MAX_VALUE; count < queue.size(); count++) {
            room = Math.min(room, queue.get(count).limit());
            if (count >= room) {
                break;
            }
        }
        return count;
    }

    @Test
    void aProcessHasNoMoreKeysThanItsLimit() {
        var semaphore = coordinator.semaphore("s", 2);
        var first = semaphore.acquire();
        var second = semaphore.tryAcquire(Duration.ZERO).orElseThrow();
        assertThat(store.commit(second.guardedTxn()).succeeded()).isTrue();
        calls.clear();

        assertThat(semaphore.tryAcquire(Duration.ofMillis(50))).isEmpty();
        assertThat(calls).doesNotContain("Txn");

        var third = onThread(semaphore::acquire);
        first.close();
        first.close();
        assertThat(third).succeedsWithin(TIMEOUT);
        assertThat(semaphore.tryAcquire(Duration.ZERO)).isEmpty();
    }

    @Test
    void aPermitWhoseKeyIsDeletedIsLost() {
        var permit = coordinator.semaphore("s", 2).acquire();
        delete(permit.key());
        assertThat(permit.lost()).succeedsWithin(TIMEOUT);
        assertThat(permit.isAlive()).isFalse();
    }

    @Test
    void aLimitBelowOneAndAnEmptyNameAreRefused() {
        assertThatThrownBy(() -> coordinator.semaphore("s", 0)).hasMessageContaining("at least 1");
        assertThatThrownBy(() -> coordinator.semaphore("", 1)).hasMessageContaining("must not be empty");
    }
}
