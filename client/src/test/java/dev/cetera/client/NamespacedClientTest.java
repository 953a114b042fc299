package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.client.concurrency.Session;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// A client below a prefix.
class NamespacedClientTest extends CoordinatorFixture {
    private final Client team = client.namespaced("/team/");

    @Test
    void keysViewsAndRecipesStayBelowThePrefix() throws Exception {
        client.kv().put("/team0", "outside");
        var view = team.view(KeyRange.all());
        var recipes = Coordinator.of(team, LONG_TTL);

        team.namespaced("inner/").kv().put("k", "v");
        recipes.counter("c").incrementAndGet();
        assertThat(recipes.leader("e", Value.EMPTY).await(TIMEOUT)).isTrue();
        var lock = recipes.lock("m");
        lock.lock();

        assertThat(team.kv().commit(lock.guardedTxn()).succeeded()).isTrue();
        assertThat(coordinator.lock("/team/m").tryLock()).isFalse();
        assertThat(coordinator.lock("m").tryLock()).isTrue();
        await("the view", () -> view.all().equals(team.kv().get(KeyRange.all()).kvs()));
        assertThat(view.all())
                .extracting(kv -> "/team/" + kv.key().string())
                .hasSize(4)
                .isEqualTo(store.content("/team/").stream()
                        .map(kv -> kv.key().string())
                        .toList());
        deleteAll("/team/m/");
        assertThat(lock.lost()).succeedsWithin(TIMEOUT);
    }

    @Test
    void aViewNoticesARestoreThatKeepsTheRevision() {
        team.kv().put("k", "old");
        var backup = store.backup();
        var view = team.view(KeyRange.all());
        await("the watch", view::isCurrent);
        team.kv().put("k", "undone");

        store.restore(backup, UnreliableStore.Restore.CAUGHT_UP);

        await(
                "the restored value",
                () -> view.isCurrent() && view.all().equals(team.kv().get("k").kvs()));
        assertThat(view.all().get(0).value().string()).isEqualTo("old");
    }

    @Test
    void closingItEndsOnlyWhatItHasOpened() {
        var ownView = team.view(KeyRange.all());
        var ownSession = Session.open(team, LONG_TTL);
        var sibling = client.namespaced("/team/");
        var otherView = sibling.view(KeyRange.all());
        var otherSession = Session.open(client, LONG_TTL);
        var nested = team.namespaced("inner/");
        var arrived = new CompletableFuture<Runnable>();
        store.grantExecutor = arrived::complete;
        var openCall = team.lease().async().grant(LONG_TTL);
        arrived.join();

        team.close();

        assertThat(openCall).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(ClosedException.class);
        assertThat(ownView.ended()).succeedsWithin(TIMEOUT).isInstanceOf(ClosedException.class);
        assertThat(ownSession.lost()).succeedsWithin(TIMEOUT);
        assertThatThrownBy(() -> nested.kv().get("k")).isInstanceOf(ClosedException.class);
        sibling.kv().put("k", "v");
        await("the other view goes on", () -> otherView.size() == 1);
        assertThat(otherSession.isAlive()).isTrue();

        client.close();

        assertThat(sibling.isClosed()).isTrue();
        assertThat(otherView.ended()).succeedsWithin(TIMEOUT);
    }

    @Test
    void anEmptyPrefixIsRefused() {
        assertThatThrownBy(() -> team.namespaced("")).isInstanceOf(IllegalArgumentException.class);
    }
}
