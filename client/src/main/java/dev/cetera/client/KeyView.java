package dev.cetera.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.client.transport.ChainedFuture;
import dev.cetera.client.transport.ReadOnlyFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A local cache of a key range, listed once and then kept current by a watch. Reads send no request and may be
/// slightly stale; [#awaitRevision] waits until the view is as recent as a given response. If the history that the
/// watch needs is compacted or [replaced][HistoryChangedException], the range is listed again and listeners receive the
/// differences. Thread-safe: guarded by its lock.
///
/// Updates run on the client's own threads, so application threads may block waiting for a revision.
public final class KeyView implements AutoCloseable {
    private static final int PAGE_SIZE = 1000;
    private static final Duration RELIST_DELAY = Duration.ofMillis(200);

    /// A view above one page is compared with the store only after an interruption that is long enough for a restore.
    private static final Duration MIN_RESTORE_TIME = Duration.ofSeconds(1);

    /// The size of all values up to which they are compared too, and not only their revisions.
    private static final int MAX_COMPARED_BYTES = 256 << 10;

    private final KV kv;
    private final Watch watch;
    private final KeyRange keys;
    private final List<Consumer<List<WatchEvent>>> listeners = new CopyOnWriteArrayList<>();
    private final ReadOnlyFuture<EtcdException> ended = new ReadOnlyFuture<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition revisionChanged = lock.newCondition();

    @GuardedBy("lock")
    private NavigableMap<Key, KeyValue> content = new TreeMap<>();

    @GuardedBy("lock")
    private long revision;

    @GuardedBy("lock")
    private @Nullable Watching watcher;

    /// The listener of `watcher`; null while the range is being listed.
    @GuardedBy("lock")
    private @Nullable ChangeListener changeListener;

    /// Whether the content may be from a history that the store no longer has.
    @GuardedBy("lock")
    private boolean inDoubt;

    @GuardedBy("lock")
    private boolean closed;

    private KeyView(KV kv, Watch watch, KeyRange keys) {
        this.kv = kv;
        this.watch = watch;
        this.keys = keys;
    }

    /// Lists the range and begins to watch it.
    static KeyView open(KV kv, Watch watch, KeyRange keys) {
        var view = new KeyView(kv, watch, keys);
        try {
            view.applyListing(CallInvoker.awaitRead(view.list(0, GetOption.DEFAULTS)));
        } catch (RuntimeException e) {
            view.close();
            throw e;
        }
        return view;
    }

    /// Returns the cached key-value pair of `key`, if there is one.
    public Optional<KeyValue> get(Key key) {
        lock.lock();
        try {
            return Optional.ofNullable(content.get(key));
        } finally {
            lock.unlock();
        }
    }

    /// Returns all key-value pairs in key order, as of a single revision.
    public List<KeyValue> all() {
        lock.lock();
        try {
            return List.copyOf(content.values());
        } finally {
            lock.unlock();
        }
    }

    /// Returns the number of keys in the view.
    public int size() {
        lock.lock();
        try {
            return content.size();
        } finally {
            lock.unlock();
        }
    }

    /// Returns the revision up to which the view contains every change.
    public long revision() {
        lock.lock();
        try {
            return revision;
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether the view follows the store. It does not while its watch connects, while it is compared with
    /// the store or listed again, and after it has ended.
    public boolean isCurrent() {
        lock.lock();
        try {
            return !closed
                    && !inDoubt
                    && changeListener != null
                    && watcher instanceof Watcher active
                    && active.isConnected();
        } finally {
            lock.unlock();
        }
    }

    /// Blocks until the view has seen a change in its range, or a progress notification, at the given revision or
    /// later. Pass the revision of a change that is known to be in the range. Returns false if the timeout expires
    /// first. It also waits while the view is compared with the store after a reconnection.
    public boolean awaitRevision(long minRevision, Duration timeout) {
        long remainingNanos = timeout.toNanos();
        lock.lock();
        try {
            while (revision < minRevision || inDoubt) {
                if (remainingNanos <= 0 || closed) {
                    return false;
                }
                remainingNanos = revisionChanged.awaitNanos(remainingNanos);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CanceledException(EtcdException.Fate.NOT_APPLIED);
        } finally {
            lock.unlock();
        }
    }

    /// Registers a listener that is called after changes are applied to the view, on one thread at a time. The view
    /// does not advance until the listener returns.
    public void onChange(Consumer<List<WatchEvent>> listener) {
        listeners.add(listener);
    }

    /// Returns a future that completes with the cause if the view terminates on its own: a member rejected it, or the
    /// client was closed.
    public CompletableFuture<EtcdException> ended() {
        return ended;
    }

    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            if (watcher != null) {
                watcher.close();
            }
            revisionChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// The keys listed so far.
    ///
    /// @param revision the revision of all the content; 0 before the first page
    private record Listing(NavigableMap<Key, KeyValue> content, long revision, long clusterId) {
        Listing(NavigableMap<Key, KeyValue> content, long revision) {
            this(content, revision, 0);
        }
    }

    /// @param atRevision 0 for the latest, which is also listed if the store lacks the given one
    private CompletableFuture<Listing> list(long atRevision, GetOption form) {
        var result = new ChainedFuture<Listing>();
        list(keys, form, new Listing(new TreeMap<>(), atRevision), result);
        return result;
    }

    /// Lists the range page by page at the revision of the first page, and stops if the view is closed.
    private void list(KeyRange remainingKeys, GetOption form, Listing partial, ChainedFuture<Listing> result) {
        if (isClosed()) {
            result.fail(new CanceledException(EtcdException.Fate.NOT_APPLIED));
            return;
        }
        var option = form.withRevision(partial.revision).withLimit(PAGE_SIZE);
        result.then(
                kv.async().get(Op.get(remainingKeys, option)),
                page -> {
                    var kvs = partial.content;
                    page.kvs().forEach(pair -> kvs.put(pair.key(), pair));
                    var listing = new Listing(
                            kvs,
                            partial.revision == 0 ? page.header().revision() : partial.revision,
                            partial.clusterId == 0 ? page.header().clusterId() : partial.clusterId);
                    if (page.more() && !page.kvs().isEmpty()) {
                        list(new KeyRange(kvs.lastKey().next(), keys.end()), form, listing, result);
                    } else {
                        result.succeed(listing);
                    }
                },
                failure -> {
                    if (failure instanceof RefusedException cause
                            && (cause.is(Refusal.COMPACTED) || cause.is(Refusal.FUTURE_REVISION))) {
                        // A compaction or a restore has removed the revision, so the listing restarts.
                        list(keys, form, new Listing(new TreeMap<>(), 0), result);
                    } else {
                        result.fail(failure);
                    }
                });
    }

    private void applyListing(Listing listing) {
        List<WatchEvent> differences;
        lock.lock();
        try {
            differences = diff(content, listing.content, listing.revision);
            content = listing.content;
            revision = listing.revision;
            inDoubt = false;
            revisionChanged.signalAll();
        } finally {
            lock.unlock();
        }
        // Listeners get the differences before the watch starts, so that its events follow them.
        notifyListeners(differences);
        lock.lock();
        try {
            if (!closed) {
                var option = WatchOption.DEFAULTS
                        .withStartRevision(listing.revision + 1)
                        .withProgress()
                        .requiringLeader();
                changeListener = new ChangeListener(listing.clusterId);
                watcher = watch.listen(keys, option, changeListener, Runnable::run);
            }
        } finally {
            lock.unlock();
        }
    }

    /// Lists the range again after a compaction. Retries until it succeeds, is rejected, or the view is closed.
    private void relist() {
        var listing = list(0, GetOption.DEFAULTS);
        var unused = listing.whenComplete(
                (ignored, failure) -> SerialExecutor.runLoggingErrors(() -> handleRelisting(listing)));
    }

    /// Applies a completed listing, or handles its failure.
    private void handleRelisting(CompletableFuture<Listing> listing) {
        if (isClosed()) {
            return;
        }
        try {
            applyListing(CallInvoker.await(listing));
        } catch (EtcdException e) {
            if (e.mayPass()) {
                watch.schedule(this::relist, RELIST_DELAY);
            } else {
                terminate(e);
            }
        }
    }

    private void setInDoubt(boolean newInDoubt) {
        lock.lock();
        try {
            inDoubt = newInDoubt;
            revisionChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private boolean isClosed() {
        lock.lock();
        try {
            return closed;
        } finally {
            lock.unlock();
        }
    }

    private void terminate(EtcdException cause) {
        close(); // first, because dependents of `ended` may wait for something that close() releases
        ended.completeInternal(cause);
    }

    private static List<WatchEvent> diff(
            NavigableMap<Key, KeyValue> before, NavigableMap<Key, KeyValue> after, long revision) {
        var events = new ArrayList<WatchEvent>();
        after.forEach((key, current) -> {
            var previous = before.get(key);
            if (!current.equals(previous)) {
                events.add(new WatchEvent(WatchEvent.Kind.PUT, current, Optional.ofNullable(previous)));
            }
        });
        before.forEach((key, previous) -> {
            if (!after.containsKey(key)) {
                var tombstone = new KeyValue(key, Value.EMPTY, 0, revision, 0, 0);
                events.add(new WatchEvent(WatchEvent.Kind.DELETE, tombstone, Optional.of(previous)));
            }
        });
        return events;
    }

    /// Notifies the listeners. An exception from one does not affect the others.
    private void notifyListeners(List<WatchEvent> events) {
        if (!events.isEmpty()) {
            listeners.forEach(listener -> SerialExecutor.runLoggingErrors(() -> listener.accept(events)));
        }
    }

    /// Follows one watch. A restored cluster can have the same ID and revisions, so after a reconnection the listener
    /// compares the content with that of the store.
    private final class ChangeListener implements WatchListener, Watcher.ConnectListener {
        private final long clusterId;

        // Guarded by the view's lock
        private boolean isComparing;
        private boolean mustCompareAgain;

        ChangeListener(long clusterId) {
            this.clusterId = clusterId;
        }

        @Override
        public void onConnected(Header header, long gapNanos, boolean resumed) {
            whileCurrent(() -> {
                boolean differs =
                        header.clusterId() != 0 && (header.clusterId() != clusterId || header.revision() < revision());
                if (differs || gapNanos >= MIN_RESTORE_TIME.toNanos() || (resumed && size() <= PAGE_SIZE)) {
                    mustCompareAgain = isComparing;
                    if (!isComparing) {
                        isComparing = true;
                        setInDoubt(true);
                        watch.schedule(this::compare, Duration.ZERO);
                    }
                }
            });
        }

        private void compare() {
            whileCurrent(() -> {
                mustCompareAgain = false;
                var expected = all();
                long atRevision = revision();
                watch.schedule(() -> compare(expected, atRevision), Duration.ZERO);
            });
        }

        private void compare(List<KeyValue> expected, long atRevision) {
            boolean withValues = expected.stream()
                            .mapToLong(pair -> pair.value().content().size())
                            .sum()
                    <= MAX_COMPARED_BYTES;
            Function<Collection<KeyValue>, List<?>> compared = pairs -> withValues
                    ? List.copyOf(pairs)
                    : pairs.stream()
                            .map(pair -> List.of(pair.key(), pair.modRevision(), pair.version()))
                            .toList();
            var unused = list(atRevision, withValues ? GetOption.DEFAULTS : GetOption.DEFAULTS.withKeysOnly())
                    .whenComplete((listing, failure) -> {
                        if (failure instanceof EtcdException cause && cause.mayPass()) {
                            watch.schedule(this::compare, MIN_RESTORE_TIME);
                        } else {
                            // A comparison that cannot be made is no reason to give up a working watch.
                            onCompared(failure == null
                                    && (listing.revision < atRevision
                                            || !compared.apply(expected)
                                                    .equals(compared.apply(listing.content.values()))));
                        }
                    });
        }

        private void onCompared(boolean differs) {
            if (differs) {
                restart(true);
            } else {
                whileCurrent(() -> {
                    isComparing = mustCompareAgain;
                    setInDoubt(isComparing);
                    if (isComparing) {
                        compare();
                    }
                });
            }
        }

        /// Replaces this listener's watch by a new listing, once.
        private void restart(boolean isContentWrong) {
            lock.lock();
            try {
                if (!equals(changeListener)) {
                    return;
                }
                changeListener = null;
                inDoubt |= isContentWrong;
                Objects.requireNonNull(watcher).close();
            } finally {
                lock.unlock();
            }
            synchronized (this) {
                relist(); // after the batch that is being delivered
            }
        }

        private void whileCurrent(Runnable action) {
            lock.lock();
            try {
                if (equals(changeListener) && !closed) {
                    action.run();
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public synchronized void onBatch(WatchBatch batch) {
            lock.lock();
            try {
                if (!equals(changeListener)) {
                    return;
                }
                for (var event : batch.events()) {
                    if (event.isPut()) {
                        content.put(event.key(), event.kv());
                    } else {
                        content.remove(event.key());
                    }
                    revision = event.revision();
                }
                if (batch.isProgress()) {
                    revision = Math.max(revision, batch.header().revision());
                }
                revisionChanged.signalAll();
            } finally {
                lock.unlock();
            }
            notifyListeners(batch.events());
        }

        @Override
        public void onEnd(EtcdException cause) {
            if (cause instanceof CompactedException) {
                restart(cause instanceof HistoryChangedException);
            } else {
                terminate(cause);
            }
        }
    }
}
