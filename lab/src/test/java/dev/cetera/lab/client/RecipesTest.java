package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.Auth;
import dev.cetera.client.CanceledException;
import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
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
import dev.cetera.client.mirror.Mirror;
import dev.cetera.client.namespace.Namespace;
import dev.cetera.client.naming.NamedServices;
import dev.cetera.client.naming.Naming;
import dev.cetera.client.ordering.OrderedKV;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolverRegistry;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The client's APIs and recipes, against one Cetera member.
@Tag("interop")
class RecipesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TTL = Duration.ofSeconds(10);

    @RegisterExtension
    static final Evidence EVIDENCE = new Evidence();

    private static Member member;
    private static Client client;

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        member = EVIDENCE.closing(Member.create(EVIDENCE.directory(), "solo"));
        member.start(Program.underTest());
        client = EVIDENCE.closing(Client.connect(member.endpoint()));
    }

    /// All tests share the member, and each finds it empty.
    @BeforeEach
    void removeAllKeys() {
        client.kv().delete(KeyRange.all());
    }

    /// Starts a separate member, for changes that must not affect the other tests.
    private Member startDedicatedMember() throws IOException, InterruptedException {
        return evidence.closing(Member.create(evidence.directory(), "own")).start(Program.underTest());
    }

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
    void tryLockFailsIfItsKeyIsDeletedBeforeTheOwnerCheck() throws Exception {
        try (var session = Session.open(client, TTL)) {
            var otherLock = new CompletableFuture<Mutex.Held>();
            // Runs between the creation of the lock key and the check for earlier owners.
            var slowClient = evidence.closing(Client.builder()
                    .endpoints(member.endpoint())
                    .observer((method, endpoint, outcome, latency, attempts) -> {
                        if (method.equals("etcdserverpb.KV/Txn") && !otherLock.isDone()) {
                            client.kv().delete(KeyRange.prefix("m/"));
                            otherLock.complete(new Mutex(session, "m").lock());
                        }
                    })
                    .connect());
            try (var slowSession = Session.open(slowClient, TTL)) {
                assertThatThrownBy(() -> new Mutex(slowSession, "m").tryLock()).hasMessage("mutex: session is expired");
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
    void idleLockLeaseIsReplacedAfterRevocation() {
        try (var session = Session.open(client, TTL)) {
            var mutex = new Mutex(session, "m");
            long leaseId;
            try (var held = mutex.lock()) {
                leaseId = client.kv().get(held.key()).first().orElseThrow().lease();
            }
            client.lease().revoke(leaseId);
            try (var held = mutex.lock()) {
                assertThat(client.kv().get(held.key()).first().orElseThrow().lease())
                        .isNotEqualTo(leaseId);
                assertThat(session.isAlive()).isTrue();
            }
        }
    }

    @Test
    void tryLockTimesOutWhenTheMemberIsUnresponsive() throws Exception {
        var dedicated = startDedicatedMember();
        var session = Session.open(evidence.closing(Client.connect(dedicated.endpoint())), Duration.ofSeconds(60));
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

    @Test
    void viewTracksItsRangeAcrossCompaction() {
        client.kv().put("v/1", "a");
        client.kv().put("other", "x");
        try (var view = client.view(KeyRange.prefix("v/"))) {
            assertThat(view.get(Key.of("v/1")).orElseThrow().value().string()).isEqualTo("a");
            var changedKeys = new CopyOnWriteArrayList<String>();
            view.onChange(events ->
                    events.forEach(event -> changedKeys.add(event.key().string())));
            long revision = client.kv().put("v/2", "b").header().revision();
            assertThat(view.awaitRevision(revision, TIMEOUT)).isTrue();
            client.kv().compact(revision);
            long deleteRevision = client.kv().delete("v/1").header().revision();
            assertThat(view.awaitRevision(deleteRevision, TIMEOUT)).isTrue();
            assertThat(view.all()).extracting(KeyValue::key).containsExactly(Key.of("v/2"));
            Await.await("the listener was told", TIMEOUT, () -> changedKeys.size() == 2);
            assertThat(changedKeys).containsExactly("v/2", "v/1");
        }
    }

    @Test
    void namespaceConfinesOperationsToItsPrefix() {
        client.kv().put("n", "outside");
        client.kv().put("o/", "outside");
        var kv = new Namespace("n/").kv(client.kv());
        kv.put("a", "1");
        kv.put("b", "2");
        assertThat(client.kv().get("n/a").count()).isEqualTo(1);
        assertThat(kv.get(KeyRange.all()).kvs()).extracting(KeyValue::key).containsExactly(Key.of("a"), Key.of("b"));
        assertThat(kv.get(KeyRange.from(Key.of("b"))).count()).isEqualTo(1);
        var response = kv.commit(
                Txn.when(Compare.exists(Key.of("a"))).then(Op.get("b"), Txn.of(Op.delete(KeyRange.prefix("")))));
        assertThat(response.get(0).first().orElseThrow().key()).isEqualTo(Key.of("b"));
        for (Op emptyKeyOp : List.<Op>of(Op.get(""), Op.put("", "x"), Op.delete(""), Txn.of(Op.put("", "x")))) {
            assertThatThrownBy(() -> kv.run(emptyKeyOp)).hasMessage("etcdserver: key is not provided");
        }
        assertThat(client.kv()
                        .get(KeyRange.all(), GetOption.DEFAULTS.withCountOnly())
                        .count())
                .isEqualTo(2);
    }

    @Test
    void namespaceTimeToLiveListsOnlyKeysUnderItsPrefix() {
        long lease = client.lease().grant(TTL).id();
        var leaseOption = PutOption.DEFAULTS.withLease(lease);
        client.kv().put(Key.of("n/a"), Value.of("1"), leaseOption);
        client.kv().put(Key.of("outside"), Value.of("1"), leaseOption);
        var response = new Namespace("n/").timeToLive(client.lease(), lease, Lease.Keys.LISTED);
        assertThat(response.keys()).containsExactly(Key.of("a"));
        assertThat(response.grantedTtl()).isEqualTo(TTL.toSeconds());
    }

    @Test
    void lockAndElectionRpcsPassOwnershipToTheNextWaiter() throws Exception {
        long lease = client.lease().grant(TTL).id();
        long otherLease = client.lease().grant(TTL).id();
        var first = client.lock().lock(Key.of("l"), lease);
        var second = client.lock().async().lock(Key.of("l"), otherLease);
        assertThat(client.kv().get(first.key()).first().orElseThrow().lease()).isEqualTo(lease);
        client.lock().unlock(first.key());
        client.lock().unlock(second.get(30, TimeUnit.SECONDS).key());

        var name = Key.of("e");
        var observedValues = new CopyOnWriteArrayList<String>();
        var leaderKey = client.election().campaign(name, lease, Value.of("one")).leader();
        try (var observation = client.election()
                .observe(
                        name,
                        response -> observedValues.add(response.leader().value().string()))) {
            Await.await("the first", TIMEOUT, () -> observedValues.size() == 1);
            client.election().proclaim(leaderKey, Value.of("two"));
            Await.await("its second word", TIMEOUT, () -> observedValues.size() == 2);
            assertThat(client.election().leader(name).leader().value().string()).isEqualTo("two");
            var nextLeader = client.election().async().campaign(name, otherLease, Value.of("three"));
            client.election().resign(leaderKey);
            nextLeader.get(30, TimeUnit.SECONDS);
            Await.await("the next", TIMEOUT, () -> observedValues.size() == 3);
            assertThat(observedValues).containsExactly("one", "two", "three");
            assertThatThrownBy(() -> client.election().proclaim(leaderKey, Value.of("four")))
                    .hasMessage("election: not leader");
            assertThat(observation.ended()).isNotDone();
        }
    }

    @Test
    void authApiManagesUsersRolesAndPermissions() throws Exception {
        var anonymous = evidence.closing(Client.connect(startDedicatedMember().endpoint()));
        var auth = anonymous.auth();
        auth.addUser("root", "secret");
        auth.addUser("eve", "first");
        auth.addRole("root");
        auth.addRole("reader");
        auth.grantRole("root", "root");
        auth.grantRole("eve", "reader");
        var permission = new Auth.Permission(Auth.Access.READ, KeyRange.prefix("r/"));
        auth.grantPermission("reader", permission);
        assertThat(auth.role("reader").permissions()).containsExactly(permission);
        assertThat(auth.user("eve").roles()).containsExactly("reader");
        assertThat(auth.users().names()).containsExactly("eve", "root");
        assertThat(auth.roles().names()).containsExactly("reader", "root");
        auth.changePassword("eve", "second");
        auth.enable();
        try (var root = anonymous.as("root", "secret");
                var eve = anonymous.as("eve", "second")) {
            root.kv().put("r/a", "1");
            assertThat(eve.kv().get("r/a").count()).isEqualTo(1);
            assertThat(Mirror.of(eve, KeyRange.prefix("r/")).revision()).isPositive();
            assertThatThrownBy(() -> eve.kv().put("r/a", "2")).hasMessage("etcdserver: permission denied");
            assertThatThrownBy(() -> anonymous.as("eve", "first"))
                    .hasMessage("etcdserver: authentication failed, invalid user ID or password");
            root.auth().revokePermission("reader", KeyRange.prefix("r/"));
            assertThatThrownBy(() -> eve.kv().get("r/a")).hasMessage("etcdserver: permission denied");
            root.auth().revokeRole("eve", "reader");
            root.auth().deleteRole("reader");
            root.auth().deleteUser("eve");
            root.auth().disable();
        }
        assertThat(auth.users().names()).containsExactly("root");
        assertThat(auth.roles().names()).containsExactly("root");
    }

    @Test
    void syncEndpointsUsesTheAdvertisedClientUrls() {
        assertThat(client.syncEndpoints()).containsExactly(member.endpoint());
        assertThat(client.endpoints()).containsExactly(member.endpoint());
        assertThat(client.kv().get("a").count()).isZero();
    }

    @Test
    void oversizedRequestFailsWithRequestTooLarge() {
        var largeSendClient = evidence.closing(Client.builder()
                .endpoints(member.endpoint())
                .maxSendBytes(3 << 20)
                .connect());
        assertThatThrownBy(() -> largeSendClient.kv().put(Key.of("a"), Value.of(new byte[1700 << 10])))
                .hasMessage("etcdserver: request is too large");
    }

    @Test
    void timeToLiveReportsARevokedLeaseAsExpired() {
        long lease = client.lease().grant(TTL).id();
        assertThat(client.lease().timeToLive(lease).expired()).isFalse();
        client.lease().revoke(lease);
        assertThat(client.lease().timeToLive(lease).expired()).isTrue();
    }

    @Test
    void grpcNameResolverFindsARegisteredService() throws Exception {
        var services = new NamedServices(client);
        NameResolverRegistry.getDefaultRegistry().register(services);
        var channel = ManagedChannelBuilder.forTarget("etcd:///keys")
                .usePlaintext()
                .defaultLoadBalancingPolicy("round_robin")
                .build();
        try (var session = Session.open(client, TTL)) {
            var request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("a"))
                    .build();
            // No address is registered yet.
            var response = KVGrpc.newFutureStub(channel)
                    .withWaitForReady()
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .range(request);
            var naming = new Naming(client.kv());
            var address = URI.create(member.endpoint()).getAuthority();
            var leaseOption = PutOption.DEFAULTS.withLease(session.leaseId());
            naming.register("keys", "\"nonsense\"", leaseOption);
            naming.register("keys", address, leaseOption);
            assertThat(naming.addresses("keys")).containsExactly("\"nonsense\"", address);
            assertThat(response.get(30, TimeUnit.SECONDS).getCount()).isZero();
            assertThat(client.kv()
                            .get("keys/" + address)
                            .first()
                            .orElseThrow()
                            .value()
                            .string())
                    .isEqualTo("{\"Op\":0,\"Addr\":\"" + address + "\",\"Metadata\":null}");

            naming.unregister("keys", address);
            assertThat(naming.addresses("keys")).containsExactly("\"nonsense\"");
        } finally {
            channel.shutdownNow();
            NameResolverRegistry.getDefaultRegistry().deregister(services);
        }
    }

    @Test
    void mirrorReturnsTheBaseAndThenLaterChanges() {
        CompletableFuture.allOf(IntStream.range(0, 1100)
                        .mapToObj(i -> client.kv().async().put("s/%04d".formatted(i), "x"))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        var mirror = Mirror.of(client, KeyRange.prefix("s/"));
        client.kv().put("s/new", "y");
        var base = new ArrayList<KeyValue>();
        mirror.base(page -> base.addAll(page.kvs()));
        assertThat(base).hasSize(1100);
        try (var changes = mirror.changes()) {
            assertThat(changes.next().events().getFirst().key()).isEqualTo(Key.of("s/new"));
        }
        var ordered = OrderedKV.over(client.kv());
        long revision = ordered.put("s/new", "z").header().revision();
        assertThat(ordered.get(KeyRange.of("s/new"), GetOption.DEFAULTS.withSerializable())
                        .header()
                        .revision())
                .isGreaterThanOrEqualTo(revision);
    }
}
