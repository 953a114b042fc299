package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.ClosedException;
import dev.cetera.client.EtcdException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Lets holders learn that their keys were deleted. A watch begins at the revision of the acquisition, so it can be
/// created later, and a lock that is held briefly needs none. One timer serves all holders. Thread-safe.
final class HeldKeyWatches {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    /// A watch is created one to two ticks after the acquisition.
    private static final Duration TICK = Duration.ofMillis(250);

    private final Client client;

    @GuardedBy("this")
    private List<WaiterKey> sinceLastTick = new ArrayList<>();

    /// Null while no tick is scheduled.
    @GuardedBy("this")
    private @Nullable List<WaiterKey> beforeLastTick;

    HeldKeyWatches(Client client) {
        this.client = client;
    }

    void watchSoon(WaiterKey holder) {
        synchronized (this) {
            sinceLastTick.add(holder);
            if (beforeLastTick != null) {
                return;
            }
            beforeLastTick = List.of();
        }
        client.later(this::tick, TICK);
    }

    private void tick() {
        List<WaiterKey> due;
        boolean hasMore;
        synchronized (this) {
            due = beforeLastTick == null ? List.of() : beforeLastTick;
            sinceLastTick.removeIf(holder -> !holder.isAlive());
            hasMore = !sinceLastTick.isEmpty() && !client.isClosed();
            beforeLastTick = hasMore ? sinceLastTick : null;
            sinceLastTick = new ArrayList<>();
        }
        if (hasMore) {
            client.later(this::tick, TICK);
        }
        due.forEach(this::watchNow);
    }

    void watchNow(WaiterKey holder) {
        watch(holder, holder.acquiredRevision());
    }

    private void watch(WaiterKey holder, long readRevision) {
        if (!holder.isAlive()) {
            return;
        }
        var deletion = KeyChange.deletionOf(holder.key(), holder.createRevision(), readRevision)
                .watch(client);
        var unusedEnd = holder.ended().thenRun(() -> deletion.complete(Optional.empty()));
        var unused = deletion.whenComplete((event, failure) -> {
            if (failure != null) {
                giveUp(holder, failure);
            } else if (event.isPresent()) {
                holder.onDeleted();
            } else {
                read(holder);
            }
        });
    }

    /// Continues after a compaction. A key that is gone without an event may have gone in a restore, which ends the
    /// whole session.
    private void read(WaiterKey holder) {
        if (!holder.isAlive()) {
            return;
        }
        var unused = client.kv()
                .within(LeasePool.REQUEST_TIMEOUT)
                .async()
                .get(holder.key())
                .whenComplete((response, failure) -> {
                    if (failure instanceof EtcdException cause && cause.mayPass()) {
                        client.later(() -> read(holder), LeasePool.RETRY_DELAY);
                    } else if (failure != null) {
                        giveUp(holder, failure);
                    } else if (response.kvs().stream().anyMatch(holder::isSameKey)) {
                        watch(holder, response.header().revision());
                    } else if (holder.isAlive()) {
                        holder.session().markLost(new ClientException(ClientException.Reason.LOCK_LOST));
                    }
                });
    }

    /// The lease still guards the lock, so the holder keeps it.
    private static void giveUp(WaiterKey holder, Throwable failure) {
        if (holder.isAlive() && !(failure instanceof ClosedException)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "cannot watch the key " + holder.key() + ", so its deletion will go unnoticed: " + failure);
        }
    }
}
