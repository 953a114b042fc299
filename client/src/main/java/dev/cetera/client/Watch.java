package dev.cetera.client;

import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/// Watches: by callback, as a publisher, to be read from, or as a view that is kept up to date. A watch goes
/// on whatever becomes of members and connections, missing nothing and telling nothing twice, until it is
/// closed, the history that it needs is compacted, or it is refused. All of one client share a stream.
public final class Watch {
    private final CallInvoker calls;
    private final Executor listeners;
    private final ConcurrentHashMap<WatchOption.Leader, WatchMultiplexer> hubs = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /// @param listeners runs what they are told
    Watch(CallInvoker calls, Executor listeners) {
        this.calls = calls;
        this.listeners = listeners;
    }

    /// Watches by callback. Returns at once; see [Watching#created].
    public Watching listen(KeyRange keys, WatchOption option, WatchListener listener) {
        return listen(keys, option, listener, listeners);
    }

    /// The same on another executor than the client was given. `Runnable::run` stands for threads of the client's
    /// own: for a listener that others wait for, however busy the application is.
    public Watching listen(KeyRange keys, WatchOption option, WatchListener listener, Executor executor) {
        var delivery = new WatchListenerDispatcher(serial(executor), listener);
        var watcher = new Watcher(hub(option), keys, option, delivery);
        delivery.begin(watcher);
        return watcher;
    }

    /// Watches by reading. Waits until a member has taken the watch, so that what is written after this will
    /// be seen.
    ///
    /// @throws EtcdException if the watch is refused
    public WatchIterator open(KeyRange keys, WatchOption option) {
        var iterator = begin(keys, option);
        try {
            CallInvoker.await(iterator.watching().created());
        } catch (CompactedException e) {
            return iterator; // its first batch says so
        } catch (EtcdException e) {
            iterator.close();
            throw e;
        }
        return iterator;
    }

    /// As [#open], but doesn't wait: for who says where to start, or who mustn't be held up by members that
    /// don't answer.
    public WatchIterator begin(KeyRange keys, WatchOption option) {
        return new WatchIterator(signal -> started(new Watcher(hub(option), keys, option, signal)));
    }

    public WatchIterator open(String key) {
        return open(KeyRange.of(key), WatchOption.DEFAULTS);
    }

    /// Watches as a publisher: each subscriber gets a watch of its own, which begins when it subscribes, and
    /// no more than it requests.
    public Flow.Publisher<WatchBatch> publisher(KeyRange keys, WatchOption option) {
        return subscriber -> new WatchSubscription(subscriber, serial(listeners))
                .begin(signal -> started(new Watcher(hub(option), keys, option, signal)));
    }

    /// Runs `task` later, or as soon as the client is closed.
    void later(Runnable task, Duration wait) {
        calls.transport().afterPause(task, wait.toNanos());
    }

    private SerialExecutor serial(Executor executor) {
        return new SerialExecutor(calls.transport().executor(), executor);
    }

    private Watcher started(Watcher watcher) {
        watcher.begin();
        return watcher;
    }

    private WatchMultiplexer hub(WatchOption option) {
        var hub = hubs.computeIfAbsent(
                option.leader(),
                leader -> new WatchMultiplexer(leader == WatchOption.Leader.REQUIRED ? calls.requiringLeader() : calls));
        if (closed) {
            hub.close();
        }
        return hub;
    }

    void close() {
        closed = true;
        hubs.values().forEach(WatchMultiplexer::close);
    }
}
