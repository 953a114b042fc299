package dev.cetera.rpc.watch;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.heap.HeapSize;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.RefusalLog;
import dev.cetera.rpc.DirectConnection.Frames;
import dev.cetera.watch.Events;
import dev.cetera.watch.WatchCounters;
import dev.cetera.watch.WatchSpec;
import dev.cetera.watch.WatchStream;
import java.util.ArrayList;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Bounds the memory of all watchers, and of the events that clients have not read yet. Thread-safe.
public final class WatchMemory {
    private final HeapShare watcherShare;
    private final HeapShare eventShare;
    private final long eventLimitBytes;
    private final WatchCounters counters;
    private final RefusalLog watcherRefusals;
    private final RefusalLog eventRefusals;
    private final AtomicLong eventBytes = new AtomicLong();

    /// The part of `eventBytes` that no streams share, which is mostly in small responses.
    private final AtomicLong smallBytes = new AtomicLong();

    /// The number of unread large responses, and the size of their events regardless of sharing.
    private final AtomicInteger largeCount = new AtomicInteger();

    private final AtomicLong largeBytes = new AtomicLong();

    private final SharedArrays sharedArrays = new SharedArrays();

    /// The number of unsent responses that contain each large array, by identity. Streams share these arrays, so each
    /// counts once.
    private final ConcurrentHashMap<Object, Integer> referenceCounts = new ConcurrentHashMap<>();

    WatchMemory(HeapPlan plan, WatchCounters counters, TimeSource time) {
        this.watcherShare = plan.newShare(Budget.WATCHERS);
        this.eventShare = plan.newShare(Budget.EVENTS);
        this.eventLimitBytes = plan.bytes(Budget.UNREAD_EVENTS);
        this.counters = counters;
        this.watcherRefusals = new RefusalLog("watchers", "create fewer", time::nanos);
        this.eventRefusals = new RefusalLog("unread watch events", "find the clients that do not read", time::nanos);
    }

    /// Makes both budgets borrow from a pool.
    public void attach(HeapPool pool) {
        pool.add(watcherShare, counters::watcherBytes);
        pool.add(eventShare, eventBytes::get);
    }

    /// Returns whether another watcher fits. One stream leaves an eighth of the limit to the others.
    boolean admits(WatchStream stream, WatchSpec spec) {
        long usedBytes = counters.watcherBytes();
        long bytes = spec.heapBytes();
        long watcherLimitBytes = watcherShare.limitBytes();
        if (usedBytes + bytes <= watcherLimitBytes && stream.watcherBytes() + bytes <= watcherLimitBytes / 8 * 7) {
            return true;
        }
        watcherRefusals.recordRefusal(usedBytes, watcherLimitBytes);
        return false;
    }

    /// Accounts for messages that are about to be passed to a connection.
    ///
    /// @return equal messages that share their large arrays with other streams; [#onSent] must follow for these
    Frames onSending(Frames frames) {
        addSmallBytes(frames.bytes().length);
        if (frames.leadingArrays().isEmpty()) {
            return frames;
        }
        var arrays = new ArrayList<>(frames.leadingArrays());
        arrays.replaceAll(array -> array.length < Events.SHARED_BYTES ? array : sharedArrays.retain(array));
        arrays.forEach(array -> retain(array, HeapSize.ofArray(array.length)));
        return new Frames(arrays, frames.bytes(), frames.length(), frames.messageCount());
    }

    void onSent(Frames frames) {
        addSmallBytes(-frames.bytes().length);
        for (var array : frames.leadingArrays()) {
            release(array, HeapSize.ofArray(array.length));
            if (array.length >= Events.SHARED_BYTES) {
                sharedArrays.release(array);
            }
        }
    }

    void addSmallBytes(long deltaBytes) {
        smallBytes.addAndGet(deltaBytes);
        eventBytes.addAndGet(deltaBytes);
    }

    /// Records that large responses have been sent or, with negative arguments, read. Their memory is counted apart.
    void addLargeResponses(int deltaCount, long deltaBytes) {
        largeCount.addAndGet(deltaCount);
        largeBytes.addAndGet(deltaBytes);
    }

    boolean hasUnreadLargeResponse() {
        return largeCount.get() > 0;
    }

    /// Counts an object that streams may share, until each has released it.
    void retain(Object shared, long bytes) {
        if (referenceCounts.merge(shared, 1, Integer::sum) == 1) {
            eventBytes.addAndGet(bytes);
        }
    }

    void release(Object shared, long bytes) {
        if (referenceCounts.computeIfPresent(shared, (_, count) -> count == 1 ? null : count - 1) == null) {
            eventBytes.addAndGet(-bytes);
        }
    }

    /// Returns whether unread events exceed their budget, so that large responses must wait. Their watchers then fall
    /// behind and catch up later.
    boolean isFull() {
        return !hasCapacityFor(0);
    }

    boolean hasCapacityFor(long bytes) {
        return isWithinBudget(eventBytes.get() + bytes);
    }

    /// Returns whether a small response may be sent. These may exceed the budget by a fifth, so that they do not wait
    /// for the slow readers of large ones, the last of which may itself exceed it by more. A single large response
    /// does not count, because it may have been sent on top of that fifth.
    boolean allowsSmallResponse() {
        long bytes = eventBytes.get();
        if (largeCount.get() == 1) {
            // Its arrays are shared ones, which can take up to twice their length in whole heap regions.
            bytes = Math.max(smallBytes.get(), bytes - 2 * largeBytes.get());
        }
        return isWithinBudget(bytes * 5 / 6) || hasSmallCapacity(20);
    }

    /// Returns whether a small prefix of a large response may be sent. Prefixes leave half of that fifth, so that
    /// the slow readers of backlogs delay no single event.
    boolean allowsPrefix() {
        return hasSmallCapacity(10);
    }

    /// Returns whether small responses use at most a percentage of the budget, and all at most twice its size.
    private boolean hasSmallCapacity(int percent) {
        return isWithinBudget(smallBytes.get() * 100 / percent) && eventBytes.get() <= 2 * eventLimitBytes;
    }

    private boolean isWithinBudget(long bytes) {
        return bytes <= eventLimitBytes && eventShare.allows(bytes);
    }

    /// Returns the current limit on unread events together with those that are being prepared.
    long eventCapacityBytes() {
        return eventShare.limitBytes();
    }

    /// Records that a stream was reset to free its unread events.
    void evicted() {
        eventRefusals.recordStall();
    }

    /// Records that a watch was canceled because one revision does not fit in a message.
    void revisionTooLarge(long revision, long limitBytes) {
        eventRefusals.record(total -> "canceled a watch: its events of revision " + revision
                + " exceed the message limit of " + limitBytes + " bytes (" + total
                + " canceled since the start); watch with fragments, or delete fewer keys at once");
    }

    public long watcherLimitBytes() {
        return watcherShare.maxBytes();
    }

    public long watcherRefusals() {
        return watcherRefusals.count();
    }

    public long eventLimitBytes() {
        return eventLimitBytes;
    }

    public long eventBytes() {
        return eventBytes.get();
    }

    /// Returns the number of streams that were reset, and of watches that were canceled, for their events.
    public long evictions() {
        return eventRefusals.count();
    }
}
