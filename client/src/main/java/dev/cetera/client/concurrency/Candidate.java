package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KV;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Lease;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Value;
import dev.cetera.client.transport.ChainedFuture;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// One campaign of a [LeaderLatch], which holds no thread while it waits. It creates a key and follows the queue until
/// that key is first. Once the key exists, a failed read costs it no place. Thread-safe.
final class Candidate {
    private final Session session;
    private final WaiterQueue queue;
    private final Value value;
    private final ChainedFuture<WaiterKey> elected = new ChainedFuture<>();
    private volatile @Nullable WaiterKey waiter;

    /// @param session a private one, for this campaign alone
    Candidate(Session session, WaiterQueue queue, Value value) {
        this.session = session;
        this.queue = queue;
        this.value = value;
    }

    Session session() {
        return session;
    }

    /// Starts the campaign. Its future fails if the key cannot be created or is lost; then call [#leave].
    CompletableFuture<WaiterKey> start() {
        var unused = session.lost()
                .thenRun(() -> elected.completeExceptionally(new ClientException(ClientException.Reason.LOCK_LOST)));
        var pool = session.pool();
        var grant = pool.takeSpare().map(CompletableFuture::completedFuture).orElseGet(pool::grant);
        // Not canceled with the campaign, so that its lease can be revoked.
        elected.then(grant.copy(), this::create, failure -> {
            var unusedRevocation = grant.thenCompose(late -> pool.revoke(late.id()));
            elected.fail(failure);
        });
        return elected;
    }

    private void create(Lease.GrantResponse grant) {
        var key = new WaiterKey(session, grant, queue);
        waiter = key;
        if (elected.isDoneOrAbandoned()) { // read after the key is published, so that leaving does not miss it
            var unused = key.leaveAsync();
            return;
        }
        long resumptions = key.resumptions();
        elected.then(
                kv().async().commit(key.creation(value)),
                response -> {
                    key.onCreated(response, resumptions);
                    advance(key);
                },
                failure -> {
                    if (failure instanceof RefusedException refusal && refusal.is(Refusal.LEASE_NOT_FOUND)) {
                        session.pool().discardSpares();
                    }
                    elected.fail(failure);
                });
    }

    private void advance(WaiterKey key) {
        var turn = key.turn();
        if (key.isAcquired()) {
            elected.succeed(key);
        } else if (turn == null) {
            readQueue(key);
        } else {
            var wait = turn.watch(session.client());
            recheckLater(turn, wait);
            elected.then(wait, event -> readQueue(key));
        }
    }

    private void recheckLater(KeyChange turn, CompletableFuture<Optional<KeyValue>> wait) {
        var client = session.client();
        client.later(
                () -> {
                    if (!wait.isDone() && !client.isClosed()) {
                        turn.recheck(client, wait);
                        recheckLater(turn, wait);
                    }
                },
                KeyChange.RECHECK_INTERVAL);
    }

    private void readQueue(WaiterKey key) {
        if (elected.isDoneOrAbandoned()) {
            return;
        }
        long resumptions = key.resumptions();
        elected.then(
                RecipeRequests.send(() -> kv().async().get(key.queueRead())),
                read -> {
                    if (key.isTurn(read, read.header().revision())) {
                        key.onTurn(read, resumptions);
                    }
                    advance(key);
                },
                failure -> {
                    if (failure instanceof EtcdException cause && cause.mayPass()) {
                        session.client().later(() -> readQueue(key), LeasePool.RETRY_DELAY);
                    } else {
                        elected.fail(failure);
                    }
                });
    }

    private KV kv() {
        return session.client().kv().within(LeasePool.REQUEST_TIMEOUT);
    }

    /// Ends the campaign or the leadership. The future completes when its key has been [removed][LeasePool#revoke].
    CompletableFuture<?> leave() {
        elected.cancel(false);
        var key = waiter;
        return key == null ? CompletableFuture.allOf() : key.leaveAsync();
    }
}
