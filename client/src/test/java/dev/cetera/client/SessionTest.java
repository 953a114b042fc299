package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.api.Refusal;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
    private static final Duration SOON = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void oneThatIsLostIsClosedWithoutWaitingForMembers() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.gone.add(5L);
        var client = evidence.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        session.lost().get(30, TimeUnit.SECONDS);
        member.silent.set(true);
        assertThat(CompletableFuture.runAsync(session::close)).succeedsWithin(SOON);
    }

    @Test
    void whoAsksForNoTimeHasTheUsualOne() throws IOException {
        var member = evidence.closing(new FakeMember(1));
        var client = evidence.closing(Client.connect(member.endpoint()));
        for (var ttl : List.of(Duration.ZERO, Duration.ofSeconds(-1))) {
            try (var session = Session.open(client, ttl)) {
                assertThat(session.isAlive()).isTrue();
            }
        }
        assertThat(member.count("LeaseRevoke")).isEqualTo(2);
    }

    @Test
    void whoSeesByTheClockThatItIsLostNeedNotWaitEither() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var client = evidence.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        Await.await("renewed", SOON, () -> member.count("LeaseKeepAlive") > 0);
        member.silent.set(true);
        while (session.isAlive()) {
            Thread.onSpinWait();
        }
        assertThat(CompletableFuture.runAsync(session::close)).succeedsWithin(SOON);
    }

    /// Repeated calls therefore allocate nothing.
    @Test
    void allWhoAskForTheLossShareAFutureThatNoneOfThemCanEnd() throws IOException {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(600);
        var client = evidence.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        var lost = session.lost();
        assertThat(session.lost()).isSameAs(lost);
        assertThat(lost.orTimeout(1, TimeUnit.MILLISECONDS)).failsWithin(SOON);
        assertThat(lost.cancel(true)).isFalse();
        assertThat(lost).isNotDone();
    }

    @Test
    void aPlaceIsAskedForAgainWhenAMemberHasTooMuchToDo() throws IOException {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(600);
        var client = evidence.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        Await.await("a renewal", SOON, () -> member.count("renewal") > 0);
        member.refusals.add(Refusal.TOO_MANY_REQUESTS.status());
        // The retry grants the waiter's lease; the transaction then fails as unimplemented.
        assertThatThrownBy(() -> new Mutex(session, "m").tryLock()).isInstanceOf(RefusedException.class);
        assertThat(member.count("LeaseGrant")).isEqualTo(2);
    }

    @Test
    void closingWaitsForPlacesThatWereGivenUpBefore() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(600);
        member.stuck.put(FakeMember.GRANTED, new CompletableFuture<>());
        var client = evidence.closing(Client.connect(member.endpoint()));
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        // The waiter's lease is granted; the transaction then fails as unimplemented.
        assertThatThrownBy(() -> new Mutex(session, "m").tryLock()).isInstanceOf(RefusedException.class);
        var closing = CompletableFuture.runAsync(session::close);
        assertThatThrownBy(() -> closing.get(500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        client.close();
        assertThat(closing).succeedsWithin(SOON);
    }

    @Test
    void whoIsInterruptedWhileClosingHasItDoneInTheBackground() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(60);
        var mayBeAnswered = new CompletableFuture<Boolean>();
        member.stuck.put(5L, mayBeAnswered);
        var revoked = new CompletableFuture<String>();
        var client = evidence.closing(Client.builder()
                .endpoints(member.endpoint())
                .observer((method, endpoint, outcome, took, attempts) -> {
                    if (method.endsWith("/LeaseRevoke") && outcome.equals("OK")) {
                        revoked.complete(endpoint);
                    }
                })
                .connect());
        var session = Session.on(client, 5, Duration.ofMinutes(10));
        Thread.currentThread().interrupt();
        var failure = catchThrowable(session::close);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(failure).isInstanceOf(CanceledException.class);
        mayBeAnswered.complete(true);
        assertThat(revoked).succeedsWithin(SOON);
    }
}
