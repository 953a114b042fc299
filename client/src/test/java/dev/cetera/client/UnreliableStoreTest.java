package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.concurrency.Session;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Random;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Views, watches and sessions at an [UnreliableStore].
class UnreliableStoreTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void viewEqualsTheStoreAfterLossesCompactionsAndRestores() {
        Seeds.forEach(5, seed -> {
            var random = new Random(seed);
            try (var store = new UnreliableStore(seed);
                    var client = Client.connect(store.endpoint());
                    var view = client.view(KeyRange.all())) {
                store.lossRate = 0.03;
                for (int round = 0; round < 8; round++) {
                    for (int step = 0; step < 10; step++) {
                        switch (random.nextInt(10)) {
                            case 0 -> store.compact();
                            case 1 -> store.breakStreams();
                            default -> store.change();
                        }
                    }
                    awaitEqual(view, store);
                    store.restore(
                            Math.max(1, store.revision() - random.nextInt(6)),
                            random.nextInt(4) == 0,
                            random.nextInt(10));
                    awaitEqual(view, store);
                }
            }
        });
    }

    private static void awaitEqual(KeyView view, UnreliableStore store) {
        Await.await(
                "the view equals the store",
                TIMEOUT,
                () -> view.all().equals(store.content()) && view.revision() == store.revision() && view.isCurrent());
    }

    @Test
    void sessionNeverOutlivesItsLease() throws Exception {
        var stores = new LinkedHashMap<Session, UnreliableStore>();
        for (long seed : Seeds.range(0, 6)) {
            var store = scope.closing(new UnreliableStore(seed));
            stores.put(Session.open(scope.closing(Client.connect(store.endpoint())), Duration.ofSeconds(1)), store);
            store.lossRate = 0.1;
        }
        var lost = new HashSet<Session>();
        for (int millis = 10;
                lost.size() < stores.size() || stores.values().stream().anyMatch(store -> store.hasLease(1));
                millis++) {
            for (var entry : stores.entrySet()) {
                var session = entry.getKey();
                entry.getValue().maxDelayMillis = millis;
                entry.getValue().minDelayMillis = millis / 2;
                boolean mayBeAlive = entry.getValue().hasLease(session.leaseId()) && !lost.contains(session);
                if (session.isAlive()) {
                    assertThat(mayBeAlive).isTrue();
                } else {
                    lost.add(session);
                }
            }
            Thread.sleep(3);
        }
    }

    @Test
    void sessionWithSlowResponsesIsAtRiskAndRecovers() throws Exception {
        var store = scope.closing(new UnreliableStore(1));
        var client = scope.closing(Client.builder()
                .endpoints(store.endpoint())
                .dialTimeout(TIMEOUT)
                .waitUntilConnected()
                .connect());
        var session = Session.open(client, Duration.ofSeconds(9));
        var states = new LinkedBlockingQueue<Session.State>();
        session.onStateChange(states::add);
        store.maxDelayMillis = 2_300;
        store.minDelayMillis = 2_300;
        for (var expected : List.of(Session.State.RENEWING, Session.State.AT_RISK, Session.State.RENEWING)) {
            assertThat(states.poll(30, TimeUnit.SECONDS)).isEqualTo(expected);
        }
        assertThat(session.remaining()).isPositive().isLessThan(Duration.ofMillis(8_500 - 2_300));
        client.close();
        Await.await("the loss is reported", TIMEOUT, () -> states.contains(Session.State.LOST));
        assertThat(session.remaining()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, 30, its ID is now 2", "false, 0, it lacks revision 21", "false, 30, has other content"})
    void watchEndsAfterARestore(boolean changesId, int changes, String evidence) throws Exception {
        var store = scope.closing(new UnreliableStore(1));
        var batches =
                scope.closing(Client.connect(store.endpoint())).watch().open(KeyRange.all(), WatchOption.DEFAULTS);
        for (int i = 0; i < 20; i++) {
            store.change();
            batches.next();
            if (i == 10) {
                store.breakStreams();
            }
        }
        store.restore(2, changesId, changes);
        assertThatThrownBy(() -> {
                    while (batches.poll(TIMEOUT).isPresent()) {
                        // Events of the new history can precede the result of the check.
                    }
                })
                .isInstanceOf(HistoryChangedException.class)
                .hasMessageContaining(evidence);
    }

    @Test
    void sessionIsLostWhenItsLeaseSurvivesARestore() throws Exception {
        var store = scope.closing(new UnreliableStore(1));
        store.change();
        var session = Session.open(scope.closing(Client.connect(store.endpoint())), Duration.ofSeconds(9));
        store.restore(1, false, 0);
        assertThat(session.lost().get(30, TimeUnit.SECONDS)).isInstanceOf(HistoryChangedException.class);
    }

    @Test
    void watchWithoutEventsKnowsWhereToResumeAfterARestore() throws Exception {
        var store = scope.closing(new UnreliableStore(1));
        store.change();
        var batches =
                scope.closing(Client.connect(store.endpoint())).watch().open(KeyRange.all(), WatchOption.DEFAULTS);
        store.restore(2, true, 5);
        assertThatThrownBy(batches::next).isInstanceOf(HistoryChangedException.class);
        assertThat(batches.resumeRevision()).isEqualTo(3);
    }

    @Test
    void cacheReleasesAKeyThatItsOwnerAttachesToALease() throws Exception {
        var store = scope.closing(new UnreliableStore(1));
        var client = scope.closing(Client.connect(store.endpoint()));
        var cache = Leasing.open(client, "leasing/").kv();
        long lease = client.lease().grant(Duration.ofHours(1)).id();
        cache.get("a");
        cache.put(Key.of("a"), Value.of("leased"), PutOption.DEFAULTS.withLease(lease));
        client.lease().revoke(lease);
        assertThat(cache.get("a").kvs()).isEmpty();
    }

    @Test
    void openWatchEndsAtTheTimeoutWithTheReason() throws Exception {
        var store = new UnreliableStore(1);
        var endpoint = store.endpoint();
        store.close();
        var client = scope.closing(Client.builder()
                .endpoints(endpoint)
                .timeout(Duration.ofMillis(300))
                .connect());
        assertThatThrownBy(() -> client.watch().open("k"))
                .isInstanceOf(DeadlineException.class)
                .cause()
                .hasMessageContaining(endpoint);
    }
}
