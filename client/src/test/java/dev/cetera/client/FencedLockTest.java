package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import io.grpc.Context;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/// The reentrant lock, and what it costs.
@SuppressWarnings("LockNotBeforeTry") // a failed test discards its store
class FencedLockTest extends CoordinatorFixture {
    private static final String LOST = ClientException.Reason.LOCK_LOST.text();

    @Test
    void reentrySendsNothingAndTheLastUnlockReleases() {
        var lock = coordinator.lock("m");
        lock.lock();
        long token = lock.fencingToken();
        calls.clear();

        assertThat(coordinator.lock("m").tryLock()).isTrue();
        assertThat(lock.fencingToken()).isEqualTo(token);
        lock.unlock();
        assertThat(calls).isEmpty();
        assertThat(onThread(lock::tryLock).join()).isFalse();
        assertThat(onThread(lock::fencingToken))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(IllegalMonitorStateException.class);
        assertThat(store.content("m/").get(0).value().string())
                .matches(ProcessHandle.current().pid() + "@.+");

        lock.unlock();
        assertThat(store.content("m/")).isEmpty();
        assertThat(lock.isHeldByCurrentThread()).isFalse();
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void itExcludesAMutexOfTheSameName() throws Exception {
        var mutex = new Mutex(Session.open(client, LONG_TTL), "m");
        var lock = coordinator.lock("m");
        try (var held = mutex.lock()) {
            assertThat(held.isAlive()).isTrue();
            assertThat(lock.tryLock()).isFalse();
            assertThat(lock.tryLock(50, TimeUnit.MILLISECONDS)).isFalse();
            awaitKeys("m/", 1);
        }
        lock.lock();
        assertThat(mutex.tryLock()).isEmpty();
    }

    @Test
    void aCanceledGrpcContextNeitherEndsAWaitNorLeavesAKey() throws Exception {
        var mutex = new Mutex(Session.open(client, LONG_TTL), "m");
        var held = mutex.lock();
        var lock = coordinator.lock("m");
        var context = Context.ROOT.withCancellation();
        var waiter = onThread(context.wrap(() -> {
            lock.lock();
            lock.unlock();
            mutex.lock().unlock();
            return store.content("m/");
        }));
        awaitKeys("m/", 2);

        context.cancel(new TimeoutException()); // as an expired deadline does
        held.unlock();

        assertThat(waiter.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEmpty();
    }

    @Test
    void aZeroTimeoutMakesOneAttemptAndAHugeOneSaturates() throws Exception {
        var mutex = new Mutex(Session.open(client, LONG_TTL), "m");
        var lock = coordinator.lock("m");
        for (var timeout : List.of(Duration.ZERO, Duration.ofSeconds(-1), Duration.ofMillis(Long.MAX_VALUE))) {
            mutex.tryLock(timeout).orElseThrow().unlock();
            assertThat(lock.tryLock(timeout)).isTrue();
            lock.unlock();
        }
        assertThat(lock.tryLock(Long.MAX_VALUE, TimeUnit.DAYS)).isTrue();
    }

    @Test
    void threadsOfOneCoordinatorShareOneKeyAndAreServedInOrder() {
        var lock = coordinator.lock("m");
        lock.lock();
        var order = new CopyOnWriteArrayList<Integer>();
        var threads = new ArrayList<Thread>();
        for (int i = 0; i < 5; i++) {
            int number = i;
            var thread = new Thread(() -> {
                lock.lock();
                order.add(number);
                lock.unlock();
            });
            thread.start();
            threads.add(thread);
            await("it waits", () -> thread.getState() == Thread.State.TIMED_WAITING);
        }
        assertThat(store.content("m/")).hasSize(1);

        lock.unlock();

        await("all are served", () -> threads.stream().noneMatch(Thread::isAlive));
        assertThat(order).containsExactly(0, 1, 2, 3, 4);
    }

    @Test
    void aHolderLearnsThatItsKeyIsDeletedAndLosesNothingElse() {
        var lock = coordinator.lock("m");
        var other = coordinator.lock("n");
        lock.lock();
        other.lock();

        deleteAll("m/");

        assertThat(lock.lost()).succeedsWithin(TIMEOUT);
        assertThat(lock.state()).isEqualTo(Session.State.LOST);
        assertThat(store.commit(lock.guardedTxn()).succeeded()).isFalse();
        assertThatThrownBy(lock::tryLock).hasMessage(LOST);
        assertThatThrownBy(lock::unlock).hasMessage(LOST);
        assertThat(onThread(lock::tryLock).join()).isTrue();
        assertThat(other.state()).isEqualTo(Session.State.RENEWING);
    }

    @Test
    void aHolderIsAtRiskBeforeItIsLost() {
        var lock = coordinator(SHORT_TTL).lock("m");
        lock.lock();
        long lease = store.content("m/").get(0).lease();
        var hadLease = lock.lost().thenApply(cause -> store.hasLease(lease));
        store.servesRenewals = false;

        await("the risk", () -> lock.state() != Session.State.RENEWING);
        assertThat(lock.state()).isEqualTo(Session.State.AT_RISK);
        assertThat(hadLease).succeedsWithin(TIMEOUT).isEqualTo(true);
    }

    @Test
    void aWaiterThatLosesItsKeyQueuesAgain() {
        var first = coordinator.lock("m");
        first.lock();
        var holder = store.content("m/").get(0);
        var second = coordinator(LONG_TTL).lock("m");
        var token = onThread(() -> {
            second.lock();
            return store.commit(second.guardedTxn()).succeeded();
        });
        awaitKeys("m/", 2);
        store.content("m/").stream().filter(kv -> !kv.equals(holder)).forEach(kv -> delete(kv.key()));

        first.unlock();

        assertThat(token).succeedsWithin(TIMEOUT).isEqualTo(true);
    }

    @Test
    void onlyTheInterruptibleMethodsEndAtAnInterrupt() {
        var holder = coordinator.lock("m");
        holder.lock();
        var lock = coordinator(LONG_TTL).lock("m");
        var thread = new CompletableFuture<Thread>();
        var steps = new CopyOnWriteArrayList<String>();
        var keepsFlag = onThread(() -> {
            thread.complete(Thread.currentThread());
            assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
            awaitKeys("m/", 1);
            steps.add("left");
            lock.lock();
            lock.unlock();
            return Thread.interrupted();
        });
        awaitKeys("m/", 2);
        thread.join().interrupt();
        await("the first wait ends", () -> !steps.isEmpty());
        awaitKeys("m/", 2);
        thread.join().interrupt();

        holder.unlock();

        assertThat(keepsFlag).succeedsWithin(TIMEOUT).isEqualTo(true);
        assertThat(store.content("m/")).isEmpty();
    }

    @Test
    void withoutAMemberTheCallsAreBoundedByTheTtl() {
        var shortLived = coordinator(Duration.ofSeconds(1));
        var held = shortLived.lock("held");
        held.lock();
        store.close();

        held.unlock();

        assertThat(shortLived.lock("free").tryLock()).isFalse();
    }

    @Test
    void repeatedUseWaitsForNoGrantAndLeavesNothingBehind() {
        var lock = coordinator(SHORT_TTL).lock("m");
        lock.lock();
        lock.unlock();
        assertThat(calls).as("a single use").containsExactly("LeaseGrant", "Txn", "LeaseRevoke");
        var tokens = new ArrayList<Long>();
        await("a spare", () -> {
            lock.lock();
            tokens.add(lock.fencingToken());
            lock.unlock();
            return store.leaseCount() > 0;
        });
        store.grantExecutor = grant -> {};

        assertThat(lock.tryLock()).as("without a grant").isTrue();
        lock.unlock();

        assertThat(tokens).isSorted().doesNotHaveDuplicates();
        await("no lease or stream stays", () -> store.leaseCount() == 0 && store.openStreamCount() == 0);
    }

    @Test
    void aSpareThatIsGoneIsReplaced() {
        var lock = coordinator.lock("m");
        var empty = store.backup();
        await("a spare", () -> {
            lock.lock();
            lock.unlock();
            return store.leaseCount() > 1;
        });
        store.restore(empty, UnreliableStore.Restore.PLAIN);

        assertThat(lock.tryLock()).isTrue();
    }

    @Test
    void idleNamesHoldNothing() {
        for (int i = 0; i < 10_000; i++) {
            assertThat(coordinator.lock("m" + i).isHeldByCurrentThread()).isFalse();
        }
        assertThat(calls).isEmpty();
        assertThat(store.streamCount()).isZero();
    }

    @Test
    void closingEndsTheWaitsAndLeavesAHeldLockToExpire() {
        coordinator(LONG_TTL).lock("taken").lock();
        var held = coordinator.lock("m");
        held.lock();
        var waits = List.of(
                onThread(() -> coordinator.lock("taken").tryLock(LONG_TTL)),
                onThread(() -> coordinator.lock("m").tryLock(LONG_TTL)));
        awaitKeys("taken/", 2);

        coordinator.close();

        assertThat(waits)
                .allSatisfy(wait -> assertThat(wait)
                        .failsWithin(TIMEOUT)
                        .withThrowableThat()
                        .withMessageContaining("the coordinator is closed"));
        assertThat(store.content("taken/")).hasSize(1);
        assertThat(held.lost()).succeedsWithin(TIMEOUT);
        assertThat(store.content("m/")).hasSize(1);
        assertThatThrownBy(held::unlock).hasMessage(LOST);
        awaitKeys("m/", 0);
    }
}
