package dev.cetera.lab.check;

import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Indexes the calls of a history in the orders that the search needs, and tracks which are already linearized.
/// Confined to one search.
///
/// One rule enforces real-time order: a call may be linearized only after every call that ended before it began. Calls
/// invoked after [#earliestPendingEnd] must wait.
final class CallIndex {
    private final List<Call> calls = new ArrayList<>();
    private final BitSet linearized = new BitSet();

    /// The linearized calls in order, used as an undo stack.
    private final int[] undoStack;

    private int undoStackSize;

    /// The calls that must be linearized, sorted by end time.
    private final int[] byEnd;

    /// Each call's position in `byEnd` and, in the next field, in `others`. It is the array's length if the call is
    /// absent.
    private final int[] rankByEnd;

    private final int[] rankOfOther;

    /// A position in `byEnd`. Invariant: all calls before it are linearized.
    private int firstByEnd;
    private int pendingCount;

    private final Map<Long, Integer> writes = new HashMap<>();
    private final Map<Long, int[]> reads = new HashMap<>();

    /// The calls that must be linearized but are neither writes nor reads, sorted by invocation time.
    private final int[] otherCalls;

    private int firstOther;
    private final int[] unknownCalls;

    /// For each revision, the number of calls that must still be linearized before the store advances past it.
    private final Map<Long, int[]> pendingByRevision = new HashMap<>();

    private final long[] salts;
    private long fingerprint;

    /// Indexes a history.
    ///
    /// @param depth selects the calls to include
    CallIndex(History history, LinearizabilitySearch.Scope depth) {
        for (var operation : history.operations()) {
            var call = Call.of(operation);
            if (call != null && (depth == LinearizabilitySearch.Scope.ALL || call.isKeyOperation())) {
                calls.add(call);
            }
        }
        undoStack = new int[calls.size()];
        salts = new SplittableRandom(4711).longs(calls.size()).toArray();
        byEnd = sortedIndexes(call -> call.kind() != Call.Kind.UNKNOWN, Comparator.comparingLong(Call::endNanos));
        pendingCount = byEnd.length;
        var byStart = Comparator.comparingLong(Call::startNanos);
        unknownCalls = sortedIndexes(call -> call.kind() == Call.Kind.UNKNOWN, byStart);
        otherCalls = sortedIndexes(
                call -> switch (call.kind()) {
                    case GRANT, REVOCATION, COMPACTION, REJECTED -> true;
                    case WRITE, READ, UNKNOWN -> false;
                },
                byStart);
        rankByEnd = ranks(byEnd);
        rankOfOther = ranks(otherCalls);
        var readsByRevision = new HashMap<Long, List<Integer>>();
        for (int i : sortedIndexes(call -> call.kind() == Call.Kind.READ, byStart)) {
            readsByRevision
                    .computeIfAbsent(calls.get(i).minRevision(), _ -> new ArrayList<>())
                    .add(i);
        }
        readsByRevision.forEach((revision, list) ->
                reads.put(revision, list.stream().mapToInt(i -> i).toArray()));
        for (int i = 0; i < calls.size(); i++) {
            var call = calls.get(i);
            if (call.kind() == Call.Kind.WRITE) {
                writes.put(call.minRevision() + 1, i);
            } else if (call.maxRevision() != Long.MAX_VALUE) {
                pendingByRevision.computeIfAbsent(call.maxRevision(), _ -> new int[1])[0]++;
            }
        }
    }

    private int[] sortedIndexes(Predicate<Call> filter, Comparator<Call> order) {
        return IntStream.range(0, calls.size())
                .filter(i -> filter.test(calls.get(i)))
                .boxed()
                .sorted((a, b) -> order.compare(calls.get(a), calls.get(b)))
                .mapToInt(i -> i)
                .toArray();
    }

    private int[] ranks(int[] sorted) {
        var ranks = new int[calls.size()];
        Arrays.fill(ranks, sorted.length);
        for (int rank = 0; rank < sorted.length; rank++) {
            ranks[sorted[rank]] = rank;
        }
        return ranks;
    }

    // Queries

    Call call(int index) {
        return calls.get(index);
    }

    /// Returns the acknowledged write that created a revision, or -1 if there is none.
    int writeOf(long revision) {
        return writes.getOrDefault(revision, -1);
    }

    int[] readsAt(long revision) {
        return reads.getOrDefault(revision, new int[0]);
    }

    int[] unknownCalls() {
        return unknownCalls;
    }

    boolean isLinearized(int index) {
        return linearized.get(index);
    }

    /// Returns whether all required calls are linearized.
    boolean isComplete() {
        return pendingCount == 0;
    }

    /// Returns the number of linearized calls.
    int linearizedCount() {
        return undoStackSize;
    }

    /// Returns whether no call remains to be linearized before the store advances past this revision.
    boolean canAdvancePast(long revision) {
        var pending = pendingByRevision.get(revision);
        return pending == null || pending[0] == 0;
    }

    /// Returns the earliest end time of a pending call. Calls invoked after it cannot be linearized yet.
    long earliestPendingEnd() {
        while (firstByEnd < byEnd.length && linearized.get(byEnd[firstByEnd])) {
            firstByEnd++;
        }
        return firstByEnd < byEnd.length ? calls.get(byEnd[firstByEnd]).endNanos() : Operation.NEVER;
    }

    /// Returns the pending call that ended first, or null if none is left.
    @Nullable
    Call earliestPending() {
        return earliestPendingEnd() == Operation.NEVER ? null : calls.get(byEnd[firstByEnd]);
    }

    /// Returns the grants, revocations, compactions and rejected calls that may be linearized now.
    List<Integer> eligibleOtherCalls(long limitNanos) {
        while (firstOther < otherCalls.length && linearized.get(otherCalls[firstOther])) {
            firstOther++;
        }
        var eligible = new ArrayList<Integer>();
        for (int i = firstOther;
                i < otherCalls.length && calls.get(otherCalls[i]).startNanos() <= limitNanos;
                i++) {
            if (!linearized.get(otherCalls[i])) {
                eligible.add(otherCalls[i]);
            }
        }
        return eligible;
    }

    /// Returns a hash of the set of linearized calls. Collisions are very unlikely.
    long fingerprint() {
        return fingerprint;
    }

    // Linearizing and backtracking

    void linearize(int index) {
        linearized.set(index);
        undoStack[undoStackSize++] = index;
        updateCounts(index, -1);
    }

    /// Backtracks until only `linearizedCount` calls are linearized.
    void backtrackTo(int linearizedCount) {
        while (undoStackSize > linearizedCount) {
            int index = undoStack[--undoStackSize];
            linearized.clear(index);
            updateCounts(index, 1);
            firstByEnd = Math.min(firstByEnd, rankByEnd[index]);
            firstOther = Math.min(firstOther, rankOfOther[index]);
        }
    }

    private void updateCounts(int index, int delta) {
        fingerprint ^= salts[index];
        var call = calls.get(index);
        if (call.kind() != Call.Kind.UNKNOWN) {
            pendingCount += delta;
        }
        if (call.kind() != Call.Kind.WRITE && call.maxRevision() != Long.MAX_VALUE) {
            var pending = pendingByRevision.get(call.maxRevision());
            if (pending != null) {
                pending[0] += delta;
            }
        }
    }
}
