package dev.cetera.rpc.watch;

import dev.cetera.memory.UnsentBudget;
import dev.cetera.rpc.watch.ReadingMeter.Pace;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;

/// Holds back the calls whose responses do not fit in [WatchMemory], and resumes them. A large response waits in the
/// [TurnQueue]. If it starts with a small revision, its call may instead send it in small prefixes, whichever is
/// possible first.
///
/// Confined to the dispatcher's thread.
final class WatchThrottle {
    private final WatchMemory memory;
    private final TurnQueue turns;
    private final Set<WatchCall> awaitingSmall = new LinkedHashSet<>();

    /// The calls that wait to send a prefix. They also wait for a turn, so the slow ones can go last without starving.
    private final SequencedSet<WatchCall> awaitingPrefix = new LinkedHashSet<>();

    private final SequencedSet<WatchCall> slowAwaitingPrefix = new LinkedHashSet<>();

    WatchThrottle(WatchMemory memory) {
        this.memory = memory;
        this.turns = new TurnQueue(memory);
    }

    static boolean isLarge(long bytes) {
        return bytes > UnsentBudget.SMALL_BYTES;
    }

    /// Returns whether a call may send a response now. If not, it is resumed later.
    ///
    /// @param bytes the size of its events, or 0 if the response has yet to be prepared
    boolean admits(WatchCall call, long bytes) {
        if (isLarge(bytes)) {
            return turns.admits(call, bytes);
        }
        if (bytes > 0) {
            turns.onSmallResponse(call);
        }
        if (memory.allowsSmallResponse() || turns.expectsLargeResponse(call)) {
            return true;
        }
        awaitingSmall.add(call);
        return false;
    }

    /// The same for a small prefix of a large response that was not admitted.
    boolean admitsPrefix(WatchCall call) {
        if (memory.allowsPrefix() && (awaitingPrefix.isEmpty() || call.pace() != Pace.SLOW)) {
            return true;
        }
        awaitPrefix(call);
        return false;
    }

    /// Resumes the call when it can send a prefix.
    void awaitPrefix(WatchCall call) {
        (call.pace() == Pace.SLOW ? slowAwaitingPrefix : awaitingPrefix).add(call);
    }

    void onLargeResponseSent(WatchCall call) {
        turns.onSent(call);
    }

    /// Ends all waits of a call.
    void remove(WatchCall call) {
        turns.remove(call);
        awaitingSmall.remove(call);
        stopAwaitingPrefix(call);
    }

    void stopAwaitingPrefix(WatchCall call) {
        awaitingPrefix.remove(call);
        slowAwaitingPrefix.remove(call);
    }

    boolean isTakingTurns() {
        return turns.hasWaiters();
    }

    /// Returns the number of calls that wait.
    int waiterCount() {
        return turns.size() + awaitingSmall.size();
    }

    /// Resumes the calls whose small responses fit, and returns whether there were any.
    boolean resumeSmall() {
        if (awaitingSmall.isEmpty() || !memory.allowsSmallResponse()) {
            return false;
        }
        awaitingSmall.forEach(WatchCall::onReady);
        awaitingSmall.clear();
        return true;
    }

    /// Resumes the calls that are next, and returns whether there were any. All responses must have been flushed.
    boolean resume(long nowNanos) {
        boolean resumedAny = !awaitingSmall.isEmpty() && !memory.isFull() && resumeSmall();
        resumedAny |= turns.serve(nowNanos);
        var waiters = awaitingPrefix.isEmpty() ? slowAwaitingPrefix : awaitingPrefix;
        if (!waiters.isEmpty() && memory.allowsPrefix()) {
            waiters.removeFirst().onReady();
            return true;
        }
        return resumedAny;
    }
}
