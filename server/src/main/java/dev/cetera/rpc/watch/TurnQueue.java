package dev.cetera.rpc.watch;

import dev.cetera.heap.HeapSize;
import dev.cetera.rpc.watch.ReadingMeter.Pace;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Gives watch streams turns to send large responses while [WatchMemory] is short. A stream that has freed memory
/// cannot take it again ahead of those that wait. This class accounts for the memory; [TurnOrder] ranks them.
///
/// A turn reserves the size of the response. A stream that is not slow keeps it while it is behind. Otherwise a slow
/// one would take the memory after each of its responses.
///
/// Small responses alone can keep the budget full. If no large response is unread, the next stream therefore gets an
/// *extra* turn above the budget, in which it sends one large response at a time. A backlog is read anew for a turn,
/// and may then yield small responses. Those are limited as without a turn, and end an extra one.
///
/// Confined to the dispatcher's thread.
final class TurnQueue {
    static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// A stream that sends large responses.
    interface Stream extends TurnOrder.Waiter {
        /// Returns whether the stream has watchers to catch up.
        boolean isBehind();

        /// Returns whether the transport accepts a response.
        boolean isWritable();

        /// Called when the stream gets a turn.
        void onTurn();
    }

    private static final class Turn {
        final long reservedBytes;
        final long startNanos;
        final boolean isExtra;
        boolean hasSent;

        /// False once the stream has had a small response to send.
        boolean expectsLarge = true;

        Turn(long reservedBytes, long startNanos, boolean isExtra) {
            this.isExtra = isExtra;
            this.reservedBytes = reservedBytes;
            this.startNanos = startNanos;
        }
    }

    private final WatchMemory memory;
    private final TurnOrder<Stream> waiting = new TurnOrder<>();
    private final Map<Stream, Turn> turns = new LinkedHashMap<>();

    /// The sum of the reservations of all turns.
    private long reservedBytes;

    /// The same for the turns that have not sent yet.
    private long promisedBytes;

    TurnQueue(WatchMemory memory) {
        this.memory = memory;
    }

    /// Returns whether a stream may send a large response now. If not, it waits for [Stream#onTurn].
    boolean admits(Stream stream, long bytes) {
        var turn = turns.get(stream);
        if (turn != null ? fitsTurn(turn, bytes) : !hasWaiters() && fits(bytes)) {
            return true;
        }
        if (turn != null) {
            remove(stream);
            if (!turn.hasSent) {
                waiting.addFirst(stream);
                return false;
            }
        }
        waiting.add(stream);
        return false;
    }

    /// Records that a stream has sent a large response.
    void onSent(Stream stream) {
        var turn = turns.get(stream);
        if (turn != null && !turn.hasSent) {
            turn.hasSent = true;
            promisedBytes -= turn.reservedBytes;
        }
    }

    /// Records that a stream has a small response to send.
    void onSmallResponse(Stream stream) {
        var turn = turns.get(stream);
        if (turn != null) {
            turn.expectsLarge = false;
        }
    }

    /// Returns whether a stream has a turn, in which it has had only large responses to send.
    boolean expectsLargeResponse(Stream stream) {
        var turn = turns.get(stream);
        return turn != null && turn.expectsLarge;
    }

    /// Ends a stream's wait or its turn.
    void remove(Stream stream) {
        waiting.remove(stream);
        var turn = turns.remove(stream);
        if (turn != null) {
            release(turn);
        }
    }

    private void release(Turn turn) {
        reservedBytes -= turn.reservedBytes;
        promisedBytes -= turn.hasSent ? 0 : turn.reservedBytes;
    }

    /// Returns the number of streams that wait.
    int size() {
        return waiting.size();
    }

    boolean hasWaiters() {
        return size() > 0;
    }

    /// Ends the turns that are over, and starts those that fit. All responses must have been flushed, so that
    /// [WatchMemory] counts them.
    ///
    /// @return whether a turn has started
    boolean serve(long nowNanos) {
        for (var entries = turns.entrySet().iterator(); entries.hasNext(); ) {
            var entry = entries.next();
            if (!continues(entry.getKey(), entry.getValue(), nowNanos)) {
                release(entry.getValue());
                entries.remove();
            }
        }
        waiting.advanceTo(nowNanos);
        boolean startedAny = false;
        while (hasWaiters() && (!memory.isFull() || allowsExtraTurn())) {
            var stream = waiting.peek();
            boolean fits = fits(stream.awaitedBytes());
            if (!fits && !allowsExtraTurn()) {
                break;
            }
            waiting.take(stream, nowNanos);
            start(stream, new Turn(HeapSize.ofArray(stream.awaitedBytes()), nowNanos, !fits));
            startedAny = true;
        }
        return startedAny;
    }

    private boolean allowsExtraTurn() {
        return !memory.hasUnreadLargeResponse() && turns.values().stream().noneMatch(turn -> turn.expectsLarge);
    }

    private boolean continues(Stream stream, Turn turn, long nowNanos) {
        if (!stream.isBehind() || (turn.isExtra && !turn.expectsLarge)) {
            return false;
        }
        if (!turn.hasSent) {
            return stream.isWritable();
        }
        return !waiting.has(Pace.PROMPT) && nowNanos - turn.startNanos < TURN_NANOS && stream.pace() != Pace.SLOW;
    }

    /// A response may exceed the budget, but not at the cost of a stream that has a turn.
    private boolean fits(long bytes) {
        return memory.hasCapacityFor(turns.isEmpty() ? 0 : reservedBytes + HeapSize.ofArray(bytes));
    }

    /// The response that a turn was given for always fits, or the same streams could overtake it each time.
    private boolean fitsTurn(Turn turn, long bytes) {
        if (turn.isExtra && !memory.hasUnreadLargeResponse()) {
            return true;
        }
        if (turn.hasSent) {
            return memory.hasCapacityFor(promisedBytes);
        }
        return bytes <= turn.reservedBytes || memory.hasCapacityFor(promisedBytes - turn.reservedBytes);
    }

    private void start(Stream stream, Turn turn) {
        turns.put(stream, turn);
        reservedBytes += turn.reservedBytes;
        promisedBytes += turn.reservedBytes;
        stream.onTurn();
    }
}
