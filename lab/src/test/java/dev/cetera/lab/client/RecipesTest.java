package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.cetera.client.Auth;
import dev.cetera.client.CanceledException;
import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Lease;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Barrier;
import dev.cetera.client.concurrency.DistributedQueue;
import dev.cetera.client.concurrency.DoubleBarrier;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.PriorityQueue;
import dev.cetera.client.concurrency.ReadWriteMutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.client.concurrency.Stm;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The client's locks, elections, barriers, queues and STM, against one Cetera member.
class RecipesTest extends SharedMemberFixture {
    @Test
    void documentationExamplesWork() {
        client.kv().put("greeting", "hello");
        assertThat(client.kv().get("greeting").first().orElseThrow().value().string())
                .isEqualTo("hello");

        var key = Key.of("made");
        var kv = client.kv();
        var response = kv.commit(Txn.when(Compare.missing(key))
                .then(Op.put(key, Value.of("once")))
                .otherwise(Op.get(key)));
        assertThat(response.succeeded()).isTrue();

        try (var session = Session.open(client, Duration.ofSeconds(10));
                var held = new Mutex(session, "locks/report").lock()) {
            kv.commit(Txn.when(held.isHeld()).then(Op.put("report", "done")));
        }
        assertThat(kv.get("report").count()).isEqualTo(1);

        try (var leasing = Leasing.open(client, "leasing/")) {
            var cached = leasing.kv();
            cached.get("config"); // from the members
            cached.get("config"); // from the cache, until a client writes the key
            assertThat(leasing.size()).isEqualTo(1);
        }

        kv.put("a", "10");
        kv.put("b", "0");
        Stm.run(client, Stm.Isolation.SERIALIZABLE_SNAPSHOT, stm -> {
            long balance = Long.parseLong(stm.get("a"));
            stm.put("a", Long.toString(balance - 1));
            stm.put("b", Long.toString(Long.parseLong(stm.get("b")) + 1));
        });
        assertThat(kv.get("a").first().orElseThrow().value().string()).isEqualTo("9");
        assertThat(kv.get("b").first().orElseThrow().value().string()).isEqualTo("1");
    }

    @Test
    void servicesOfANamespacedClientStayBelowItsPrefix() throws Exception {
        try (var team = client.namespaced("team/");
                var session = Session.open(team, TTL)) {
            var locked = team.lock().lock(Key.of("m"), session.leaseId()).key();
            var leader = team.election()
                    .campaign(Key.of("e"), session.leaseId(), Value.of("first"))
                    .leader();
            team.election().proclaim(leader, Value.of("second"));
            client.kv().put(Key.of("outside"), Value.EMPTY, PutOption.DEFAULTS.withLease(session.leaseId()));
            var observed = new CompletableFuture<KeyValue>();
            scope.closing(team.election().observe(Key.of("e"), response -> observed.complete(response.leader())));

            var stored = team.kv().get(leader.key()).first().orElseThrow();
            assertThat(stored.value()).isEqualTo(Value.of("second"));
            assertThat(observed).succeedsWithin(TIMEOUT).isEqualTo(stored);
            assertThat(team.election().leader(leader.name()).leader()).isEqualTo(stored);
            assertThat(team.lease()
                            .timeToLive(session.leaseId(), Lease.Keys.LISTED)
                            .keys())
                    .containsExactlyInAnyOrder(locked, leader.key());
            assertThat(client.kv().get(KeyRange.prefix("team/")).count()).isEqualTo(2);

            team.lock().unlock(locked);
            team.election().resign(leader);
            assertThat(client.kv().get(KeyRange.prefix("team/")).count()).isZero();
        }
    }

    @Test
    void mutexIsExclusiveEvenWithinOneSession() throws Exception {
        try (var session = Session.open(client, TTL)) {
            var mutex = new Mutex(session, "m");
            var first = mutex.lock();
            assertThat(mutex.tryLock()).isEmpty();
            assertThat(mutex.tryLock(Duration.ofMillis(200))).isEmpty();
            var second = CompletableFuture.supplyAsync(mutex::lock);
            Await.await(
                    "two in the queue",
                    TIMEOUT,
                    () -> client.kv().get(KeyRange.prefix("m/")).count() == 2);
            assertThat(second).isNotDone();
            first.unlock();
            var held = second.get(30, TimeUnit.SECONDS);
            assertThat(held.fencingToken()).isGreaterThan(first.fencingToken());
            var stale = client.kv().commit(Txn.when(first.isHeld()).then(Op.put("x", "y")));
            assertThat(stale.succeeded()).isFalse();
            held.unlock();
            assertThat(mutex.tryLock()).isPresent();
        }
        assertThat(client.kv().get(KeyRange.prefix("m/")).count()).isZero();
    }

    @Test
    void tryLockDoesNotAcquireWithAKeyThatIsDeletedMeanwhile() throws Exception {
        try (var session = Session.open(client, TTL)) {
            var otherLock = new CompletableFuture<Mutex.Held>();
            assertThat(new Mutex(session, "m").tryLock()).isPresent();
            // Runs after the creation of the lock key, which finds an owner.
            var slowClient = scope.closing(Client.builder()
                    .endpoints(member.endpoint())
                    .observer((method, endpoint, outcome, latency, attempts) -> {
                        if (method.equals("etcdserverpb.KV/Txn") && !otherLock.isDone()) {
                            client.kv().delete(KeyRange.prefix("m/"));
                            otherLock.complete(new Mutex(session, "m").lock());
                        }
                    })
                    .connect());
            try (var slowSession = Session.open(slowClient, TTL)) {
                assertThat(new Mutex(slowSession, "m").tryLock()).isEmpty();
            }
            assertThat(otherLock.get(30, TimeUnit.SECONDS).isAlive()).isTrue();
        }
    }

    @Test
    void lockWaiterFailsWhenItsSessionIsLost() throws Exception {
        try (var owner = Session.open(client, TTL)) {
            var held = new Mutex(owner, "m").lock();
            var waiter = Session.open(client, TTL);
            var pending = CompletableFuture.supplyAsync(() -> new Mutex(waiter, "m").lock());
            Await.await(
                    "two in the queue",
                    TIMEOUT,
                    () -> client.kv().get(KeyRange.prefix("m/")).count() == 2);
            client.lease().revoke(waiter.leaseId());
            assertThatThrownBy(() -> pending.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(EtcdException.class);
            held.unlock();
        }
    }

    @Test
    void timedOutTryLockLeaksNoCallbackInTheSession() throws Exception {
        try (var owner = Session.open(client, TTL);
                var waiter = Session.open(client, TTL)) {
            assertThat(new Mutex(owner, "m").tryLock()).isPresent();
            assertThat(new Mutex(waiter, "m").tryLock(Duration.ofMillis(500))).isEmpty();
            var lostField = Session.class.getDeclaredField("lost");
            lostField.setAccessible(true);
            assertThat(lostField.get(waiter))
                    .isInstanceOfSatisfying(
                            CompletableFuture.class,
                            future -> assertThat(future.getNumberOfDependents()).isZero());
        }
    }

    @Test
    void revokingTheLeaseOfALockEndsItsSession() throws Exception {
        try (var session = Session.open(client, TTL)) {
            var held = new Mutex(session, "m").lock();
            var key = client.kv().get(held.key()).first().orElseThrow();
            client.lease().revoke(key.lease());
            session.lost().get(30, TimeUnit.SECONDS);
            assertThat(held.isAlive()).isFalse();
            held.unlock();
        }
    }

    @Test
    void sessionLostCallbackCanReacquireTheLock() throws Exception {
        var session = Session.open(client, Duration.ofSeconds(2));
        var held = new Mutex(session, "m").lock();
        try (var nextSession = Session.open(client, TTL)) {
            var retry = session.lost().thenApply(cause -> new Mutex(nextSession, "m").lock());
            client.lease().revoke(session.leaseId());
            assertThat(retry.get(30, TimeUnit.SECONDS).fencingToken()).isGreaterThan(held.fencingToken());
        }
    }

    @Test
    void eachAcquisitionHasALeaseThatEndsWithIt() {
        try (var session = Session.open(client, TTL)) {
            var mutex = new Mutex(session, "m");
            var first = mutex.lock();
            long leaseId = client.kv().get(first.key()).first().orElseThrow().lease();
            first.unlock();
            assertThat(first.isAlive()).isFalse();
            assertThat(client.lease().timeToLive(leaseId).expired()).isTrue();
            assertThat(mutex.lock().key()).isNotEqualTo(first.key());
            assertThat(session.isAlive()).isTrue();
        }
    }

    @Test
    void tryLockTimesOutWhenTheMemberIsUnresponsive() throws Exception {
        var dedicated = startDedicatedMember();
        var session = Session.open(scope.closing(Client.connect(dedicated.endpoint())), Duration.ofSeconds(60));
        var mutex = new Mutex(session, "m");
        mutex.lock().unlock();
        dedicated.suspend();
        try {
            assertTimeoutPreemptively(
                    TIMEOUT,
                    () -> assertThat(mutex.tryLock(Duration.ofSeconds(1))).isEmpty());
        } finally {
            dedicated.resume();
        }
        try (session) {
            assertThat(mutex.tryLock(TIMEOUT)).isPresent();
        }
    }

    @Test
    void readLocksAreSharedAndBlockTheWriteLock() throws Exception {
        try (var session = Session.open(client, TTL)) {
            var lock = new ReadWriteMutex(session, "rw");
            var firstReader = lock.readLock();
            var secondReader = lock.readLock();
            var writer = CompletableFuture.supplyAsync(lock::writeLock);
            Await.await(
                    "three in the queue",
                    TIMEOUT,
                    () -> client.kv().get(KeyRange.prefix("rw/")).count() == 3);
            firstReader.unlock();
            assertThat(writer).isNotDone();
            secondReader.unlock();
            writer.get(30, TimeUnit.SECONDS).unlock();
        }
    }

    @Test
    void nextCandidateIsElectedWhenTheLeaderResigns() throws Exception {
        var election = new Election("e");
        var observedValues = new CopyOnWriteArrayList<String>();
        try (var first = Session.open(client, TTL);
                var second = Session.open(client, TTL);
                var observation = election.observe(
                        client, kv -> observedValues.add(kv.value().string()))) {
            var leader = election.campaign(first, Value.of("one"));
            leader.proclaim(Value.of("still one"));
            var nextLeader = CompletableFuture.supplyAsync(() -> election.campaign(second, Value.of("two")));
            assertThat(election.leader(client).orElseThrow().value().string()).isEqualTo("still one");
            leader.resign();
            assertThat(nextLeader.get(30, TimeUnit.SECONDS).fencingToken()).isGreaterThan(leader.fencingToken());
            assertThatThrownBy(() -> leader.proclaim(Value.of("late"))).hasMessage("election: not leader");
            Await.await("the observer has seen the last", TIMEOUT, () -> observedValues.contains("two"));
            assertThat(observation.size()).isEqualTo(1);
        }
        assertThat(election.leader(client)).isEmpty();
    }

    @Test
    void electionObserverThatThrowsOnFirstLeaderIsNotCalledAgain() {
        var election = new Election("e");
        var callCount = new AtomicInteger();
        var observedValues = new CopyOnWriteArrayList<String>();
        try (var session = Session.open(client, TTL)) {
            var leader = election.campaign(session, Value.of("one"));
            assertThatThrownBy(() -> election.observe(client, kv -> {
                        callCount.incrementAndGet();
                        throw new IllegalStateException("as the test wants it");
                    }))
                    .hasMessage("as the test wants it");
            try (var _ =
                    election.observe(client, kv -> observedValues.add(kv.value().string()))) {
                for (var value : List.of("two", "three")) {
                    leader.proclaim(Value.of(value));
                    Await.await("another has heard it", TIMEOUT, () -> observedValues.contains(value));
                }
            }
        }
        assertThat(callCount).hasValue(1);
    }

    @Test
    void barriersBlockUntilReleasedOrAllHaveEntered() throws Exception {
        var barrier = new Barrier(client, "b");
        assertThat(barrier.hold()).isTrue();
        assertThat(barrier.hold()).isFalse();
        var pending = CompletableFuture.runAsync(barrier::await);
        barrier.release();
        pending.get(30, TimeUnit.SECONDS);

        var futures = new ArrayList<CompletableFuture<Void>>();
        var entered = new CopyOnWriteArrayList<Integer>();
        for (int i = 0; i < 3; i++) {
            int participant = i;
            futures.add(CompletableFuture.runAsync(
                    () -> {
                        try (var session = Session.open(client, TTL)) {
                            var doubleBarrier = new DoubleBarrier(session, "d", 3);
                            doubleBarrier.enter();
                            entered.add(participant);
                            doubleBarrier.leave();
                            assertThat(entered).hasSize(3);
                        }
                    },
                    task -> new Thread(task).start()));
        }
        for (var future : futures) {
            future.get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void reenteringADoubleBarrierAfterAnInterruptCountsOnce() throws Exception {
        try (var session = Session.open(client, TTL);
                var otherSession = Session.open(client, TTL)) {
            var thread = new Thread(() -> assertThatThrownBy(() -> new DoubleBarrier(session, "d", 2).enter())
                    .isInstanceOf(CanceledException.class));
            thread.start();
            Await.await(
                    "one waits",
                    TIMEOUT,
                    () -> client.kv().get(KeyRange.prefix("d/waiters/")).count() == 1);
            thread.interrupt();
            thread.join();
            var retry = CompletableFuture.runAsync(() -> new DoubleBarrier(session, "d", 2).enter());
            assertThatThrownBy(() -> retry.get(500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            new DoubleBarrier(otherSession, "d", 2).enter();
            retry.get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void theRestOfAnEarlierGroupDoesNotOpenADoubleBarrier() throws Exception {
        try (var session = Session.open(client, TTL)) {
            client.kv().put("d/waiters/earlier", "");
            client.kv().put("d/ready", "");
            var second = CompletableFuture.runAsync(() -> new DoubleBarrier(session, "d", 3).enter());
            assertThatThrownBy(() -> second.get(500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            new DoubleBarrier(session, "d", 3).enter();
            second.get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void aLatecomerAtADoubleBarrierWaitsForTheNextGroup() throws Exception {
        var threads = Executors.newVirtualThreadPerTaskExecutor();
        try (var session = Session.open(client, TTL)) {
            var workers = new ArrayList<DoubleBarrier>();
            var entries = new ArrayList<Future<?>>();
            IntConsumer enterAs = position -> {
                var worker = new DoubleBarrier(session, "d", 3);
                workers.add(worker);
                entries.add(threads.submit(worker::enter));
                awaitParticipants(position);
            };
            IntStream.of(1, 2, 3).forEach(enterAs);
            assertAllEnd(entries);
            var departures = new ArrayList<Future<?>>();
            departures.add(threads.submit(workers.get(1)::leave));
            departures.add(threads.submit(workers.get(2)::leave));
            awaitParticipants(1);
            enterAs.accept(2);
            assertThat(departures).noneMatch(Future::isDone);

            departures.add(threads.submit(workers.getFirst()::leave));

            assertAllEnd(departures);
            assertThat(entries.getLast()).isNotDone();
            IntStream.of(2, 3).forEach(enterAs);
            assertAllEnd(entries);
            workers.subList(3, 6).forEach(worker -> departures.add(threads.submit(worker::leave)));
            assertAllEnd(departures);
            assertThat(client.kv().get(KeyRange.prefix("d/")).kvs()).isEmpty();
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aDoubleBarrierWaitsForAParticipantThatWasAdmittedAgainAfterARestart() throws Exception {
        var threads = Executors.newVirtualThreadPerTaskExecutor();
        try (var session = Session.open(client, TTL)) {
            var first = new DoubleBarrier(session, "d", 2);
            var entry = threads.submit(first::enter);
            awaitParticipants(1);
            try (var crashing = Session.open(client, TTL)) {
                new DoubleBarrier(crashing, "d", 2).enter();
                assertThat(entry).succeedsWithin(TIMEOUT);
            }
            awaitParticipants(1);
            var restarted = new DoubleBarrier(session, "d", 2);
            restarted.enter();

            var departure = threads.submit(first::leave);

            assertThat(departure).failsWithin(Duration.ofMillis(500)).withThrowableOfType(TimeoutException.class);
            assertAllEnd(List.of(threads.submit(restarted::leave), departure));
        } finally {
            threads.shutdownNow();
        }
    }

    private void awaitParticipants(int count) {
        Await.await(
                count + " participants have a key",
                TIMEOUT,
                () -> client.kv().get(KeyRange.prefix("d/waiters/")).count() == count);
    }

    private static void assertAllEnd(List<Future<?>> calls) {
        calls.forEach(call -> assertThat(call).succeedsWithin(TIMEOUT));
    }

    @Test
    void doubleBarrierWaiterFailsWhenItsSessionIsLost() {
        var session = Session.open(client, TTL);
        var pending = CompletableFuture.runAsync(() -> new DoubleBarrier(session, "d", 2).enter());
        Await.await(
                "one waits",
                TIMEOUT,
                () -> client.kv().get(KeyRange.prefix("d/waiters/")).count() == 1);
        client.lease().revoke(session.leaseId());
        assertThatThrownBy(() -> pending.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(EtcdException.class);
    }

    @Test
    void queuesDeliverEachValueOnceInOrder() throws Exception {
        var queue = new DistributedQueue(client, "q");
        var pendingDequeue = CompletableFuture.supplyAsync(queue::dequeue);
        queue.enqueue(Value.of("0"));
        assertThat(pendingDequeue.get(30, TimeUnit.SECONDS)).isEqualTo(Value.of("0"));
        for (int i = 1; i < 5; i++) {
            queue.enqueue(Value.of(Integer.toString(i)));
        }
        for (int i = 1; i < 5; i++) {
            assertThat(queue.dequeue().string()).isEqualTo(Integer.toString(i));
        }
        assertThat(queue.poll()).isEmpty();

        var priorityQueue = new PriorityQueue(client, "p");
        priorityQueue.enqueue(Value.of("low"), 9);
        priorityQueue.enqueue(Value.of("high"), 1);
        priorityQueue.enqueue(Value.of("high too"), 1);
        assertThat(List.of(priorityQueue.dequeue(), priorityQueue.dequeue(), priorityQueue.dequeue()))
                .extracting(Value::string)
                .containsExactly("high", "high too", "low");
    }

    @Test
    void priorityQueueNeedsPermissionOnlyForItsPrefixAndNoGoProducerOverwritesItsItems() throws Exception {
        var etcd = scope.closing(Member.create(scope.directory(), "auth")).start(Program.etcd("3.7"));
        var anonymous = scope.closing(Client.connect(etcd.endpoint()));
        var auth = anonymous.auth();
        for (var name : List.of("root", "producer")) {
            auth.addUser(name, "secret");
            auth.addRole(name);
            auth.grantRole(name, name);
        }
        auth.grantPermission("producer", new Auth.Permission(Auth.Access.READ_WRITE, KeyRange.prefix("p/")));
        auth.enable();
        var queue = new PriorityQueue(scope.closing(anonymous.as("producer", "secret")), "p");
        var root = scope.closing(anonymous.as("root", "secret"));
        long readRevision = root.kv().get(KeyRange.prefix("p/00001")).header().revision();

        queue.enqueue(Value.of("first"), 1);
        queue.enqueue(Value.of("second"), 1);
        // The transaction of a Go producer that has read the empty queue.
        var concurrent = Txn.when(Compare.modRevision(Key.of("__p/00001")).lessThan(readRevision + 1))
                .then(Op.put("__p/00001", ""), Op.put("p/00001/0000000000000000", "from Go"));
        assertThat(root.kv().commit(concurrent).succeeded()).isTrue();
        new PriorityQueue(root, "p").enqueue(Value.of("third"), 1);

        assertThat(Stream.generate(queue::poll).takeWhile(Optional::isPresent).flatMap(Optional::stream))
                .extracting(Value::string)
                .containsExactly("from Go", "first", "second", "third");
    }

    @Test
    void stmLosesNoUpdateUnderContention() throws Exception {
        for (var isolation : List.of(
                Stm.Isolation.SERIALIZABLE_SNAPSHOT, Stm.Isolation.SERIALIZABLE, Stm.Isolation.REPEATABLE_READS)) {
            var counter = "counter-" + isolation;
            client.kv().put(counter, "0");
            var futures = new ArrayList<CompletableFuture<Void>>();
            for (int i = 0; i < 3; i++) {
                futures.add(CompletableFuture.runAsync(
                        () -> {
                            for (int j = 0; j < 10; j++) {
                                Stm.run(
                                        client,
                                        isolation,
                                        stm -> stm.put(
                                                counter, Integer.toString(Integer.parseInt(stm.get(counter)) + 1)));
                            }
                        },
                        task -> new Thread(task).start()));
            }
            for (var future : futures) {
                future.get(60, TimeUnit.SECONDS);
            }
            assertThat(client.kv().get(counter).first().orElseThrow().value().string())
                    .isEqualTo("30");
        }
    }

    @Test
    void retriedStmTransactionReadsAtOneRevision() {
        var kv = client.kv();
        kv.commit(Txn.of(Op.put("a", "0"), Op.put("x", "10"), Op.put("y", "0")));
        var attempts = new AtomicInteger();
        var sums = new ArrayList<Integer>();
        Stm.run(client, Stm.Isolation.SERIALIZABLE, stm -> {
            if (attempts.incrementAndGet() == 1) {
                stm.get("a");
                kv.put("a", "1");
                return;
            }
            if (attempts.get() == 2) {
                kv.commit(Txn.of(Op.put("x", "0"), Op.put("y", "10")));
            }
            sums.add(Integer.parseInt(stm.get("x")) + Integer.parseInt(stm.get("y")));
        });
        assertThat(sums).containsExactly(10, 10);
    }
}
