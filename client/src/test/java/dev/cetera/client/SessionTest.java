package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.api.Refusal;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// How sessions end.
class SessionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void lostSessionClosesWithoutWaitingForMembers() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.expiredLeases.add(5L);
        var client = scope.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        session.lost().get(30, TimeUnit.SECONDS);
        member.unresponsive.set(true);
        assertThat(CompletableFuture.runAsync(session::close)).succeedsWithin(TIMEOUT);
    }

    @Test
    void nonPositiveTtlUsesTheDefault() throws IOException {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        for (var ttl : List.of(Duration.ZERO, Duration.ofSeconds(-1))) {
            try (var session = Session.open(client, ttl)) {
                assertThat(session.isAlive()).isTrue();
            }
        }
        assertThat(member.callCount("LeaseRevoke")).isEqualTo(2);
    }

    @Test
    void sessionExpiredByLocalClockClosesWithoutWaiting() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        Await.await("renewed", TIMEOUT, () -> member.callCount("LeaseKeepAlive") > 0);
        member.unresponsive.set(true);
        while (session.isAlive()) {
            Thread.onSpinWait();
        }
        assertThat(CompletableFuture.runAsync(session::close)).succeedsWithin(TIMEOUT);
    }

    /// Repeated calls therefore allocate nothing.
    @Test
    void lostFutureIsSharedAndReadOnly() throws IOException {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(600);
        var client = scope.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        var lost = session.lost();
        assertThat(session.lost()).isSameAs(lost);
        assertThat(lost.orTimeout(1, TimeUnit.MILLISECONDS)).failsWithin(TIMEOUT);
        assertThat(lost.cancel(true)).isFalse();
        assertThat(lost).isNotDone();
    }

    @Test
    void waiterLeaseGrantIsRetriedAfterTooManyRequests() throws IOException {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(600);
        var client = scope.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        Await.await("a renewal", TIMEOUT, () -> member.callCount("renewal") > 0);
        member.nextErrors.add(Refusal.TOO_MANY_REQUESTS.status());
        // The retry grants the waiter's lease; the transaction then fails as unimplemented.
        assertThatThrownBy(() -> new Mutex(session, "m").tryLock()).isInstanceOf(RefusedException.class);
        assertThat(member.callCount("LeaseGrant")).isEqualTo(2);
    }

    @Test
    void closeWaitsForRevocationOfAbandonedWaiterLeases() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(600);
        member.blockedRevocations.put(FakeMember.GRANTED_LEASE_ID, new CompletableFuture<>());
        var client = scope.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        // The waiter's lease is granted; the transaction then fails as unimplemented.
        assertThatThrownBy(() -> new Mutex(session, "m").tryLock()).isInstanceOf(RefusedException.class);
        var closeFuture = CompletableFuture.runAsync(session::close);
        assertThatThrownBy(() -> closeFuture.get(500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        client.close();
        assertThat(closeFuture).succeedsWithin(TIMEOUT);
    }

    @Test
    void interruptedCloseReturnsAndRevokesLeaseInBackground() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(60);
        var revokeGate = new CompletableFuture<Boolean>();
        member.blockedRevocations.put(5L, revokeGate);
        var revoked = new CompletableFuture<String>();
        var client = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .observer((method, endpoint, outcome, elapsed, attempts) -> {
                    if (method.endsWith("/LeaseRevoke") && outcome.equals("OK")) {
                        revoked.complete(endpoint);
                    }
                })
                .connect());
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        Thread.currentThread().interrupt();
        var failure = catchThrowable(session::close);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(failure).isNull();
        revokeGate.complete(true);
        assertThat(revoked).succeedsWithin(TIMEOUT);
    }
}
