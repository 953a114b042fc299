package dev.cetera.lab.client;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.cetera.client.Client;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.DoubleBarrier;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Requests that reach the member after the client has abandoned them.
@Tag("interop")
class LateRequestTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// Whether to delay the request after the next lease grant, which creates a waiter's key.
    private final AtomicBoolean stallsAfterGrant = new AtomicBoolean();

    private Member startMember(Program program) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(program);
        return member;
    }

    private StallingProxy proxyFor(Member member) throws Exception {
        return scope.closing(new StallingProxy(URI.create(member.endpoint()).getPort()));
    }

    /// Returns a client that detects a stalled connection quickly.
    private Client connectThrough(StallingProxy proxy) {
        return scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .observer((method, _, _, _, _) -> {
                    if (method.endsWith("/LeaseGrant") && stallsAfterGrant.getAndSet(false)) {
                        proxy.stall();
                    }
                })
                .keepAlive(Duration.ofMillis(500), Duration.ofSeconds(1))
                .dialTimeout(TIMEOUT)
                .waitUntilConnected()
                .connect());
    }

    @Test
    void delayedLockOrCampaignRequestLeavesNoKeyOnCetera() throws Exception {
        assertDelayedRequestLeavesNoKey(Program.underTest());
    }

    @Test
    @Tag("release")
    void delayedLockOrCampaignRequestLeavesNoKeyOnEtcd() throws Exception {
        assertDelayedRequestLeavesNoKey(Program.etcd());
    }

    private void assertDelayedRequestLeavesNoKey(Program program) throws Exception {
        var member = startMember(program);
        var proxy = proxyFor(member);
        var client = connectThrough(proxy);
        var direct = scope.closing(Client.connect(member.endpoint()));
        try (var session = Session.open(client, TIMEOUT)) {
            var mutex = new Mutex(session, "m");
            stallsAfterGrant.set(true);
            mutex.lock().unlock();
            proxy.resumeAbandoned(TIMEOUT);
            assertThat(direct.kv().get(KeyRange.prefix("m/")).kvs()).isEmpty();
            assertThat(mutex.tryLock()).isPresent();

            var election = new Election("e");
            stallsAfterGrant.set(true);
            election.campaign(session, Value.of("2")).resign();
            proxy.resumeAbandoned(TIMEOUT);
            assertThat(election.leader(direct)).isEmpty();
        }
        assertThat(direct.lease().leases().ids()).isEmpty();
    }

    @Test
    void delayedProclaimDoesNotOverwriteANewerOne() throws Exception {
        var member = startMember(Program.underTest());
        var proxy = proxyFor(member);
        var client = connectThrough(proxy);
        var direct = scope.closing(Client.connect(member.endpoint()));
        try (var session = Session.open(client, TIMEOUT)) {
            var election = new Election("e");
            var leader = election.campaign(session, Value.of("1"));
            proxy.stall();
            leader.proclaim(Value.of("2"));
            leader.proclaim(Value.of("3"));
            proxy.resumeAbandoned(TIMEOUT);
            assertThat(election.leader(direct).orElseThrow().value().string()).isEqualTo("3");
        }
    }

    @Test
    void lockWaiterSurvivesCompactionWhileDisconnected() throws Exception {
        var member = startMember(Program.underTest());
        var proxy = proxyFor(member);
        var client = connectThrough(proxy);
        var direct = scope.closing(Client.connect(member.endpoint()));
        try (var owner = Session.open(direct, TIMEOUT);
                var waiter = Session.open(client, TIMEOUT)) {
            var held = new Mutex(owner, "m").lock();
            var future = CompletableFuture.supplyAsync(() -> new Mutex(waiter, "m").lock());
            await(
                    "two in the queue",
                    TIMEOUT,
                    () -> direct.kv().get(KeyRange.prefix("m/")).count() == 2);
            proxy.stallBothDirections();
            held.unlock();
            direct.kv().put("x", "1");
            direct.kv().compact(direct.kv().put("x", "2").header().revision());
            future.get(30, TimeUnit.SECONDS).unlock();
        }
    }

    @Test
    @Tag("release")
    void barrierWaiterSurvivesCompactionWhileDisconnected() throws Exception {
        var member = startMember(Program.underTest());
        var proxy = proxyFor(member);
        var client = connectThrough(proxy);
        var direct = scope.closing(Client.connect(member.endpoint()));
        try (var firstSession = Session.open(client, TIMEOUT);
                var secondSession = Session.open(direct, TIMEOUT)) {
            var future = CompletableFuture.runAsync(() -> new DoubleBarrier(firstSession, "d", 2).enter());
            await("one waits", TIMEOUT, () -> member.get("/metrics").body().contains("mvcc_watcher_total 1"));
            proxy.stallBothDirections();
            new DoubleBarrier(secondSession, "d", 2).enter();
            direct.kv().put("x", "1");
            direct.kv().compact(direct.kv().put("x", "2").header().revision());
            future.get(30, TimeUnit.SECONDS);
        }
    }

    /// The last participant of an earlier group deletes the key.
    @Test
    void doubleBarrierOpensEvenIfItsReadyKeyIsDeletedAtOnce() throws Exception {
        var member = startMember(Program.etcd("3.7"));
        var proxy = proxyFor(member);
        var client = scope.closing(Client.connect(proxy.endpoint()));
        var direct = scope.closing(Client.connect(member.endpoint()));
        try (var session = Session.open(client, TIMEOUT)) {
            var entry = CompletableFuture.runAsync(() -> new DoubleBarrier(session, "d", 2).enter());
            await("one waits", TIMEOUT, () -> member.get("/metrics").body().contains("mvcc_watcher_total 1"));
            proxy.stall();
            direct.kv().put("d/ready", "");
            direct.kv().delete("d/ready");
            proxy.resume();
            assertThat(entry).succeedsWithin(TIMEOUT);
        }
    }

    @Test
    void timedOutWriteHasUnknownOutcomeAndMayApplyLater() throws Exception {
        var member = startMember(Program.underTest());
        var proxy = proxyFor(member);
        var client = scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .dialTimeout(TIMEOUT)
                .waitUntilConnected()
                .connect());
        proxy.stall();
        var failure = catchThrowableOfType(
                DeadlineException.class,
                () -> client.kv().within(Duration.ofMillis(300)).put("a", "1"));
        assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        client.close();
        proxy.resumeAbandoned(TIMEOUT);
        try (var direct = Client.connect(member.endpoint())) {
            assertThat(direct.kv().get("a").count()).isEqualTo(1);
        }
    }
}
