package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.HistoryChangedException;
import dev.cetera.client.Lease;
import dev.cetera.client.LeaseListener;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Turns the callbacks of a session's leases into changes of its state. Each listener has its own queue, so a slow one
/// delays no other. Guarded by its own lock.
final class SessionMonitor implements LeaseListener {
    private final Client client;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final CompletableFuture<EtcdException> historyChanged = new CompletableFuture<>();
    private Supplier<Session.State> currentState = () -> Session.State.RENEWING;
    private volatile LongConsumer onResumed = id -> {};
    private Session.State published = Session.State.RENEWING;

    private record Subscriber(Consumer<Session.State> listener, CallbackQueue queue) {
        void send(Session.State state) {
            queue.execute(() -> listener.accept(state));
        }
    }

    SessionMonitor(Client client) {
        this.client = client;
    }

    /// @param verifyKey called with the ID of each lease whose renewals have moved to a new stream
    /// @param onLost called if a restore may have removed the session's keys
    synchronized void start(Supplier<Session.State> state, LongConsumer verifyKey, Consumer<EtcdException> onLost) {
        currentState = state;
        onResumed = verifyKey;
        var unused = historyChanged.thenAccept(onLost);
    }

    synchronized void stop() {
        subscribers.clear();
    }

    synchronized void add(Consumer<Session.State> listener) {
        publish(currentState.get());
        var subscriber = new Subscriber(listener, new CallbackQueue(client));
        subscribers.add(subscriber);
        subscriber.send(published);
    }

    synchronized void publish(Session.State state) {
        if (state != published && published != Session.State.LOST) {
            published = state;
            List.copyOf(subscribers).forEach(subscriber -> subscriber.send(state));
        }
    }

    @Override
    public synchronized void onAtRisk() {
        if (published == Session.State.RENEWING) {
            publish(currentState.get());
        }
    }

    @Override
    public synchronized void onRenewed(Lease.KeepAliveResponse renewal) {
        if (published == Session.State.AT_RISK) {
            publish(currentState.get());
        }
    }

    @Override
    public void onResumed(long leaseId) {
        onResumed.accept(leaseId);
    }

    @Override
    public void onHistoryChanged(HistoryChangedException cause) {
        historyChanged.complete(cause);
    }

    /// The session decides which of its leases matter.
    @Override
    public void onLost(EtcdException cause) {}
}
