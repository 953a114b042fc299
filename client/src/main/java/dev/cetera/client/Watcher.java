package dev.cetera.client;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The position of one watch and its queue of undelivered batches. `nextRevision` is one past the last revision that
/// was received completely. Resuming there neither loses nor repeats an event.
///
/// The queue is bounded. If the consumer is slow, the watch is paused: it is canceled on the member, and created again
/// from `nextRevision` when the consumer has caught up. Neither side buffers the events in between.
///
/// The queue and the volatile fields are thread-safe. The marked sections are confined to the multiplexer's serial
/// executor.
final class Watcher implements Watching {
    private static final long HIGH_WATERMARK_BYTES = 16L << 20;
    private static final long LOW_WATERMARK_BYTES = 4L << 20;
    /// The estimated memory of a batch besides its keys and values.
    private static final long BATCH_OVERHEAD_BYTES = 256;

    private final WatchMultiplexer multiplexer;
    private final KeyPrefix namespace;

    /// The store's keys. Only the queued events are without the namespace's prefix.
    private final KeyRange keys;

    private final WatchOption option;
    private final Runnable signal;
    private final Queue<QueuedBatch> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final CompletableFuture<Header> created = new CompletableFuture<>();
    private volatile boolean released;
    private volatile boolean paused;
    private volatile @Nullable EtcdException endCause;

    /// Written only on the multiplexer's serial executor.
    private volatile long nextRevision;

    // Multiplexer's serial executor only
    private long id = -1;
    private boolean wasDenied;
    private boolean hasBeenCreated;

    /// Since when the watch has been without a stream; null while it has one. Read on any thread.
    private volatile @Nullable Long disconnectedNanos = System.nanoTime();

    private ConnectListener connectListener = (header, gapNanos, resumed) -> {};

    private final List<WatchEvent> fragments = new ArrayList<>();
    private long fragmentBytes;
    /// The number of signals still owed for batches and for the end. A signal can fail for lack of memory.
    private int pendingSignals;

    interface ConnectListener {
        /// Called on the multiplexer's executor when the watch has been created on a stream, before any event of that.
        ///
        /// @param gapNanos for how long the watch has had no stream
        /// @param resumed whether it has had one before
        void onConnected(Header header, long gapNanos, boolean resumed);
    }

    private record QueuedBatch(WatchBatch batch, long bytes) {}

    /// Creates a watcher that has not started.
    ///
    /// @param signal runs on any thread, once for each batch that [#poll] can return and once for the [#end]
    Watcher(WatchMultiplexer multiplexer, KeyPrefix namespace, KeyRange keys, WatchOption option, Runnable signal) {
        this.multiplexer = multiplexer;
        this.namespace = namespace;
        this.keys = namespace.outer(keys);
        this.option = option;
        this.signal = signal;
        this.nextRevision = option.startRevision();
    }

    /// Must precede [#start].
    void setConnectListener(ConnectListener listener) {
        connectListener = listener;
    }

    void start() {
        multiplexer.add(this);
    }

    @Override
    public CompletableFuture<Header> created() {
        return created.copy();
    }

    @Override
    public void close() {
        released = true;
        multiplexer.remove(this);
        var cause = endCause; // a listener may close the watch before `created` has failed with this cause
        created.completeExceptionally(cause == null ? new CanceledException(EtcdException.Fate.NOT_APPLIED) : cause);
    }

    long nextRevision() {
        return nextRevision;
    }

    boolean isConnected() {
        return disconnectedNanos == null;
    }

    boolean isReleased() {
        return released;
    }

    /// Removes and returns the next batch, or returns null.
    @Nullable
    WatchBatch poll() {
        var queued = queue.poll();
        if (queued == null) {
            return null;
        }
        long remainingBytes = queuedBytes.addAndGet(-queued.bytes);
        if (paused && remainingBytes <= LOW_WATERMARK_BYTES) {
            paused = false;
            multiplexer.resume(this);
        }
        return queued.batch;
    }

    /// Returns why the watch terminated on its own, or null. Queued batches must still be delivered.
    @Nullable
    EtcdException end() {
        return endCause;
    }

    // Multiplexer's serial executor only

    WatchCreateRequest createRequest() {
        var request = WatchCreateRequest.newBuilder()
                .setKey(keys.key().content())
                .setRangeEnd(keys.end().content())
                .setStartRevision(nextRevision)
                .setPrevKv(option.previous() == Previous.RETURNED)
                // Always requested, so that an idle watch advances its resume revision and survives compactions.
                .setProgressNotify(true)
                .setFragment(option.fragments() == WatchOption.Fragments.ALLOWED);
        switch (option.events()) {
            case PUTS -> request.addFilters(WatchCreateRequest.FilterType.NODELETE);
            case DELETES -> request.addFilters(WatchCreateRequest.FilterType.NOPUT);
            case ALL -> {}
        }
        return request.build();
    }

    long id() {
        return id;
    }

    void created(long newId, Header header) {
        id = newId;
        fragments.clear();
        fragmentBytes = 0;
        if (nextRevision == 0) {
            nextRevision = header.revision() + 1;
        }
        wasDenied = false;
        if (disconnectedNanos != null) {
            connectListener.onConnected(header, System.nanoTime() - disconnectedNanos, hasBeenCreated);
            disconnectedNanos = null;
        }
        hasBeenCreated = true;
        signal();
        multiplexer.executor().execute(() -> created.complete(header));
    }

    /// Returns whether this is the first denial since the watch was last created. etcd 3.3 reports "permission
    /// denied" for an unknown token, for example after a restart, so the first denial is retried with a new token.
    boolean recordDenial() {
        boolean isFirstDenial = !wasDenied;
        wasDenied = true;
        return isFirstDenial;
    }

    boolean hasBeenCreated() {
        return hasBeenCreated;
    }

    boolean seesAllEvents() {
        return option.events() == WatchOption.Events.ALL;
    }

    Key firstKey() {
        return keys.key();
    }

    void onStreamClosed() {
        detach();
        if (disconnectedNanos == null) {
            disconnectedNanos = System.nanoTime();
        }
    }

    /// Resets the state after the watch has ceased to exist on the member.
    void detach() {
        id = -1;
        fragments.clear();
        fragmentBytes = 0;
    }

    /// Queues events, skipping those that a resumed watch has already received. Returns whether the watch must be
    /// paused.
    boolean receive(Header header, List<WatchEvent> events, long bytes, boolean hasMoreFragments) {
        for (var event : events) {
            if (event.revision() >= nextRevision) {
                fragments.add(namespace.inner(event));
            }
        }
        fragmentBytes += bytes;
        if (hasMoreFragments || fragments.isEmpty()) {
            return false;
        }
        var batch = new WatchBatch(header, fragments);
        long resumeRevision = fragments.get(fragments.size() - 1).revision() + 1;
        long batchBytes = fragmentBytes + BATCH_OVERHEAD_BYTES;
        fragments.clear();
        fragmentBytes = 0;
        return offer(batch, batchBytes, resumeRevision);
    }

    boolean onProgress(Header header) {
        if (header.revision() >= nextRevision) {
            nextRevision = header.revision() + 1;
        }
        return option.progress() == WatchOption.Progress.TOLD
                && offer(new WatchBatch(header, List.of()), BATCH_OVERHEAD_BYTES, nextRevision);
    }

    /// Unlike [#onProgress], this leaves the resume revision alone: older etcd releases respond to a progress request
    /// before they have sent all events, which a resumed watch would then skip.
    boolean onRequestedProgress(Header header) {
        return option.progress() == WatchOption.Progress.TOLD
                && fragments.isEmpty()
                && offer(new WatchBatch(header, List.of()), BATCH_OVERHEAD_BYTES, nextRevision);
    }

    /// Queues a batch, and returns whether the watch must be paused.
    ///
    /// @param resumeRevision the resume revision, which takes effect only once the batch is queued
    private boolean offer(WatchBatch batch, long bytes, long resumeRevision) {
        if (released) {
            return false;
        }
        queue.add(new QueuedBatch(batch, bytes));
        nextRevision = resumeRevision;
        boolean isFull = queuedBytes.addAndGet(bytes) > HIGH_WATERMARK_BYTES;
        if (isFull) {
            paused = true;
        }
        pendingSignals++;
        signal();
        return isFull;
    }

    private void signal() {
        for (; pendingSignals > 0; pendingSignals--) {
            signal.run();
        }
    }

    /// Clears the pause and returns true if the consumer caught up while the watch was being paused. No later poll
    /// would resume it then.
    boolean resumeIfCaughtUp() {
        if (paused && queuedBytes.get() <= LOW_WATERMARK_BYTES) {
            paused = false;
            return true;
        }
        return false;
    }

    boolean isPaused() {
        return paused;
    }

    void end(EtcdException cause) {
        endCause = cause;
        multiplexer.executor().execute(() -> created.completeExceptionally(cause));
        pendingSignals++;
        signal();
    }
}
