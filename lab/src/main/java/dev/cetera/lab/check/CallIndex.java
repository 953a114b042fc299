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
/// invoked after [#limit] must wait.
final class CallIndex {
    private final List<Call> calls = new ArrayList<>();
    private final BitSet done = new BitSet();

    /// The linearized calls in order, used as an undo stack.
    private final int[] trail;

    private int trailSize;

    /// The calls that must be linearized, sorted by end time.
    private final int[] byEnd;

    /// Each call's position in `byEnd` and, in the next field, in `others`. It is the array's length if the call is
    /// absent.
    private final int[] rankByEnd;

    private final int[] rankOfOther;

    /// A position in `byEnd`. Invariant: all calls before it are linearized.
    private int firstByEnd;
    private int remaining;

    private final Map<Long, Integer> writes = new HashMap<>();
    private final Map<Long, int[]> reads = new HashMap<>();

    /// The calls that must be linearized but are neither writes nor reads, sorted by invocation time.
    private final int[] others;

    private int firstOther;
    private final int[] unknowns;

    /// For each revision, the number of calls that must still be linearized before the store advances past it.
    private final Map<Long, int[]> pendingByRevision = new HashMap<>();

    private final long[] salts;
    private long fingerprint;

    /// Indexes a history.
    ///
    /// @param depth selects the calls to include
    CallIndex(History history, LinearizabilitySearch.Depth depth) {
        for (var operation : history.operations()) {
            var call = Call.of(operation);
            if (call != null && (depth == LinearizabilitySearch.Depth.ALL || call.isKeyOperation())) {
                calls.add(call);
            }
        }
        trail = new int[calls.size()];
        salts = new SplittableRandom(4711).longs(calls.size()).toArray();
        byEnd = sorted(call -> call.kind() != Call.Kind.UNKNOWN, Comparator.comparingLong(Call::ended));
        remaining = byEnd.length;
        var byCall = Comparator.comparingLong(Call::called);
        unknowns = sorted(call -> call.kind() == Call.Kind.UNKNOWN, byCall);
        others = sorted(
                call -> switch (call.kind()) {
                    case GRANT, REVOCATION, COMPACTION, REFUSED -> true;
                    case WRITE, READ, UNKNOWN -> false;
                },
                byCall);
        rankByEnd = ranks(byEnd);
        rankOfOther = ranks(others);
        var readsByRevision = new HashMap<Long, List<Integer>>();
        for (int i : sorted(call -> call.kind() == Call.Kind.READ, byCall)) {
            readsByRevision
                    .computeIfAbsent(calls.get(i).from(), _ -> new ArrayList<>())
                    .add(i);
        }
        readsByRevision.forEach((revision, list) ->
                reads.put(revision, list.stream().mapToInt(i -> i).toArray()));
        for (int i = 0; i < calls.size(); i++) {
            var call = calls.get(i);
            if (call.kind() == Call.Kind.WRITE) {
                writes.put(call.from() + 1, i);
            } else if (call.until() != Long.MAX_VALUE) {
                pendingByRevision.computeIfAbsent(call.until(), _ -> new int[1])[0]++;
            }
        }
    }

    private int[] sorted(Predicate<Call> filter, Comparator<Call> order) {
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

    Call call(int number) {
        return calls.get(number);
    }

    /// Returns the acknowledged write that created a revision, or -1 if there is none.
    int writeOf(long revision) {
        return writes.getOrDefault(revision, -1);
    }

    int[] readsAt(long revision) {
        return reads.getOrDefault(revision, new int[0]);
    }

    int[] unknowns() {
        return unknowns;
    }

    boolean isDone(int number) {
        return done.get(number);
    }

    /// Returns whether all required calls are linearized.
    boolean isComplete() {
        return remaining == 0;
    }

    /// Returns the number of linearized calls.
    int progress() {
        return trailSize;
    }

    /// Returns whether no call remains to be linearized before the store advances past this revision.
    boolean mayLeave(long revision) {
        var left = pendingByRevision.get(revision);
        return left == null || left[0] == 0;
    }

    /// Returns the earliest end time of a pending call. Calls invoked after it cannot be linearized yet.
    long limit() {
        while (firstByEnd < byEnd.length && done.get(byEnd[firstByEnd])) {
            firstByEnd++;
        }
        return firstByEnd < byEnd.length ? calls.get(byEnd[firstByEnd]).ended() : Operation.NEVER;
    }

    /// Returns the pending call that ended first, or null if none is left.
    @Nullable
    Call earliestPending() {
        return limit() == Operation.NEVER ? null : calls.get(byEnd[firstByEnd]);
    }

    /// Returns the grants, revocations, compactions and rejected calls that may be linearized now.
    List<Integer> others(long limit) {
        while (firstOther < others.length && done.get(others[firstOther])) {
            firstOther++;
        }
        var open = new ArrayList<Integer>();
        for (int i = firstOther; i < others.length && calls.get(others[i]).called() <= limit; i++) {
            if (!done.get(others[i])) {
                open.add(others[i]);
            }
        }
        return open;
    }

    /// Returns a hash of the set of linearized calls. Collisions are very unlikely.
    long fingerprint() {
        return fingerprint;
    }

    // Linearizing and backtracking

    void linearize(int number) {
        done.set(number);
        trail[trailSize++] = number;
        count(number, -1);
    }

    /// Backtracks until only `progress` calls are linearized.
    void backtrackTo(int progress) {
        while (trailSize > progress) {
            int number = trail[--trailSize];
            done.clear(number);
            count(number, 1);
            firstByEnd = Math.min(firstByEnd, rankByEnd[number]);
            firstOther = Math.min(firstOther, rankOfOther[number]);
        }
    }

    private void count(int number, int change) {
        fingerprint ^= salts[number];
        var call = calls.get(number);
        if (call.kind() != Call.Kind.UNKNOWN) {
            remaining += change;
        }
        if (call.kind() != Call.Kind.WRITE && call.until() != Long.MAX_VALUE) {
            var left = pendingByRevision.get(call.until());
            if (left != null) {
                left[0] += change;
            }
        }
    }
}
