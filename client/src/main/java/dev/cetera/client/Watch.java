package dev.cetera.client;

import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The Watch service. Events are consumed through a callback, a publisher, an iterator or a [KeyView].
///
/// A watch resumes after member and connection failures, without missing or duplicating events. It ends when it is
/// closed, when the history that it needs is compacted or [replaced][HistoryChangedException], or when a member rejects
/// it. The watches of one client share a stream.
public final class Watch {
    private final CallInvoker calls;
    private final @Nullable Duration openTimeout;
    private final Executor listenerExecutor;
    private final ConcurrentHashMap<WatchOption.Leader, WatchMultiplexer> multiplexers;
    private final AtomicBoolean closed;

    /// Creates the service.
    ///
    /// @param listenerExecutor runs the listeners' callbacks
    Watch(CallInvoker calls, Executor listenerExecutor) {
        this.calls = calls.withoutTimeout();
        this.openTimeout = calls.settings().timeout();
        this.listenerExecutor = listenerExecutor;
        this.multiplexers = new ConcurrentHashMap<>();
        this.closed = new AtomicBoolean();
    }

    private Watch(Watch shared, Key prefix) {
        this.calls = shared.calls.namespaced(prefix);
        this.openTimeout = shared.openTimeout;
        this.listenerExecutor = shared.listenerExecutor;
        this.multiplexers = shared.multiplexers;
        this.closed = shared.closed;
    }

    /// Returns a view that is confined to the keys below a prefix; see [Client#namespaced(Key)].
    public Watch namespaced(Key prefix) {
        return new Watch(this, prefix);
    }

    /// Starts a watch that delivers to `listener`. Returns immediately; see [Watching#created].
    public Watching listen(KeyRange keys, WatchOption option, WatchListener listener) {
        return listen(keys, option, listener, listenerExecutor);
    }

    /// Starts a watch that calls `listener` on `executor` instead of the client's configured executor. `Runnable::run`
    /// selects the client's own threads: use it for a listener that other work waits for, and that must run however
    /// busy the application is.
    public Watching listen(KeyRange keys, WatchOption option, WatchListener listener, Executor executor) {
        var dispatcher = new WatchListenerDispatcher(newSerialExecutor(executor), listener);
        var watcher = new Watcher(multiplexer(option), calls.namespace(), keys, option, dispatcher);
        if (listener instanceof Watcher.ConnectListener connectListener) {
            watcher.setConnectListener(connectListener);
        }
        dispatcher.start(watcher);
        return watcher;
    }

    /// Starts a watch and returns an iterator over its batches. Blocks until a member has created the watch, so that
    /// every later write is seen.
    ///
    /// @throws EtcdException if the watch is rejected, or is not created within the client's timeout
    public WatchIterator open(KeyRange keys, WatchOption option) {
        var iterator = begin(keys, option);
        var created = iterator.watcher().created();
        var timer = openTimeout == null
                ? null
                : calls.transport()
                        .schedule(
                                () -> created.completeExceptionally(
                                        EtcdException.from(calls.transport().deadlineFailure(null, false))),
                                openTimeout.toNanos());
        try {
            CallInvoker.await(created);
        } catch (CompactedException e) {
            return iterator; // the iterator throws the exception on first use
        } catch (EtcdException e) {
            iterator.close();
            throw e;
        } finally {
            if (timer != null) {
                timer.cancel(false);
            }
        }
        return iterator;
    }

    /// Starts a watch like [#open], but does not block. Use it with an explicit start revision, or when unresponsive
    /// members must not delay the caller.
    public WatchIterator begin(KeyRange keys, WatchOption option) {
        return new WatchIterator(
                signal -> start(new Watcher(multiplexer(option), calls.namespace(), keys, option, signal)));
    }

    /// Watches one key with the default options; see [#open(KeyRange, WatchOption)].
    public WatchIterator open(String key) {
        return open(KeyRange.of(key), WatchOption.DEFAULTS);
    }

    /// Returns a publisher of batches. Each subscriber gets its own watch, which starts on subscription, and receives
    /// no more batches than it requests (backpressure).
    public Flow.Publisher<WatchBatch> publisher(KeyRange keys, WatchOption option) {
        return subscriber -> new WatchSubscription(subscriber, newSerialExecutor(listenerExecutor))
                .start(signal -> start(new Watcher(multiplexer(option), calls.namespace(), keys, option, signal)));
    }

    /// Asks the members for an immediate progress notification, which goes to each watch that has
    /// [WatchOption#withProgress]. A member ignores the request while one of the client's watches is catching up,
    /// as does etcd before 3.4. Releases before 3.4.25 and 3.5.8 may send the notification ahead of earlier events.
    public void requestProgress() {
        multiplexers.values().forEach(WatchMultiplexer::requestProgress);
    }

    /// Runs `task` later, or as soon as the client is closed.
    void schedule(Runnable task, Duration delay) {
        calls.transport().runAfterDelay(task, delay.toNanos());
    }

    private SerialExecutor newSerialExecutor(Executor executor) {
        return new SerialExecutor(calls.transport().executor(), executor);
    }

    private Watcher start(Watcher watcher) {
        watcher.start();
        return watcher;
    }

    private WatchMultiplexer multiplexer(WatchOption option) {
        var multiplexer = multiplexers.computeIfAbsent(
                option.leader(),
                leader ->
                        new WatchMultiplexer(leader == WatchOption.Leader.REQUIRED ? calls.requiringLeader() : calls));
        if (closed.get()) {
            multiplexer.close();
        }
        return multiplexer;
    }

    void close() {
        closed.set(true);
        multiplexers.values().forEach(WatchMultiplexer::close);
    }
}
