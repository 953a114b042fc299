package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome.Refused;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Searches for an order of all operations that respects real time and makes every response correct. Uses Wing and
/// Gong's depth-first search with Lowe's memoization. Confined to one thread.
///
/// A response header gives the response's revision, which fixes the position of most operations. The search chooses
/// only:
/// - the cause of a revision that no completed operation produced: an operation with unknown outcome, a revocation, or
///   a lease expiry ([RevisionObservations] leaves few candidates);
/// - the positions of grants, compactions and revocations among the other operations at a revision.
///
/// An operation that changes nothing is linearized as early as possible, which excludes no solution. Unobservable
/// effects are deferred until needed: a lease without keys expires when a response reports it missing, and a grant or
/// compaction with unknown outcome takes effect when a response depends on it.
final class LinearizabilitySearch {
    /// The part of the history that a search covers.
    enum Scope {
        /// Only key operations. Every lease always exists and may delete its keys at any time; compactions and
        /// rejections are ignored. This relaxation has few choices and fails fast, and if it has no order,
        /// neither does the full history.
        KEYS,
        ALL
    }

    /// The result of a search.
    sealed interface Result {
        record Found(List<Transition> transitions, State finalState) implements Result {}

        record Impossible(String reason) implements Result {}

        record Undecided(String reason) implements Result {}
    }

    /// One state change.
    ///
    /// @param call the call that caused it; null for a lease expiry
    /// @param lease the lease that ended; 0 for none
    record Transition(@Nullable Call call, long lease, State after) {}

    private record Move(int call, long lease) {
        static final int NO_CALL = -1;

        static Move linearize(int call) {
            return new Move(call, 0);
        }

        static Move expire(long lease) {
            return new Move(NO_CALL, lease);
        }
    }

    private record MemoKey(long stateHash, long linearizedHash) {}

    /// A node on the search path.
    private static final class Node {
        final State state;
        final @Nullable Transition transition;
        final int linearizedBefore;
        List<Move> moves = List.of();
        int nextMove;
        boolean refuted;

        Node(State state, @Nullable Transition transition, int linearizedBefore) {
            this.state = state;
            this.transition = transition;
            this.linearizedBefore = linearizedBefore;
        }
    }

    private final Scope scope;
    private final CallIndex callIndex;
    private final RevisionObservations revisionObservations;
    private final RevisionObservations hints;
    private final SerializableReads serializableReads;
    private final Set<LeaseExpiry> excludedExpiries;
    private final int maxSteps;
    private final Map<Long, Integer> grantCounts = new HashMap<>();
    private final Set<Long> referencedLeases = new TreeSet<>();
    private final Map<Long, Long> lastUseRevisions = new HashMap<>();
    private final Map<Integer, Long> pinnedRevisions = new HashMap<>();
    private final Set<MemoKey> visited = new HashSet<>();
    private final List<Node> path = new ArrayList<>();
    private int steps;
    private int maxLinearized = -1;
    private String deepestFailure = "";

    /// Prepares a search.
    ///
    /// @param revisionObservations the observations that every revision must match
    /// @param hints the observations to prefer when there is a choice
    /// @param excludedExpiries the lease expiries to rule out
    /// @param maxSteps the number of moves after which the search gives up
    LinearizabilitySearch(
            History history,
            Scope scope,
            RevisionObservations revisionObservations,
            RevisionObservations hints,
            Set<LeaseExpiry> excludedExpiries,
            int maxSteps) {
        this.scope = scope;
        this.callIndex = new CallIndex(history, scope);
        this.revisionObservations = revisionObservations;
        this.hints = hints;
        this.serializableReads = new SerializableReads(history);
        this.excludedExpiries = excludedExpiries;
        this.maxSteps = maxSteps;
        for (var operation : history.operations()) {
            indexLeases(operation);
        }
        pinUniquePuts(history);
    }

    private State initialState() {
        var state = State.EMPTY;
        if (scope == Scope.KEYS) {
            for (long lease : referencedLeases) {
                state = withLease(state, lease);
            }
        }
        return state;
    }

    private static State withLease(State state, long lease) {
        return state.apply(LeaseGrantRequest.newBuilder().setID(lease).build()).after();
    }

    private void indexLeases(Operation operation) {
        for (var put : Requests.puts(operation.request())) {
            if (put.getLease() != 0) {
                referencedLeases.add(put.getLease());
            }
        }
        var call = Call.of(operation);
        if (call != null && call.request() instanceof LeaseGrantRequest grant) {
            grantCounts.merge(grant.getID(), 1, Integer::sum);
        }
        if (call != null
                && call.kind() == Call.Kind.WRITE
                && call.request() instanceof PutRequest put
                && put.getLease() != 0) {
            lastUseRevisions.merge(put.getLease(), call.minRevision() + 1, Math::max);
        }
    }

    /// Pins an unknown operation to a revision if it is the only writer of a key and value observed at that revision.
    private void pinUniquePuts(History history) {
        record Value(ByteString key, ByteString value) {}
        var counts = new HashMap<Value, Integer>();
        var ignoreValueKeys = new HashSet<ByteString>();
        for (var operation : history.operations()) {
            for (var put : Requests.puts(operation.request())) {
                counts.merge(new Value(put.getKey(), put.getValue()), 1, Integer::sum);
                if (put.getIgnoreValue()) {
                    ignoreValueKeys.add(put.getKey());
                }
            }
        }
        var observedRevisions = new HashMap<Value, TreeSet<Long>>();
        revisionObservations
                .puts()
                .forEach((revision, keys) -> keys.values()
                        .forEach(kv -> observedRevisions
                                .computeIfAbsent(new Value(kv.getKey(), kv.getValue()), _ -> new TreeSet<>())
                                .add(revision)));
        for (int callNumber : callIndex.unknownCalls()) {
            for (var put : Requests.puts(callIndex.call(callNumber).request())) {
                var value = new Value(put.getKey(), put.getValue());
                var revisions = observedRevisions.get(value);
                if (revisions != null
                        && revisions.size() == 1
                        && counts.getOrDefault(value, 0) == 1
                        && !ignoreValueKeys.contains(put.getKey())) {
                    pinnedRevisions.put(callNumber, revisions.first());
                }
            }
        }
    }

    Result run() {
        enter(new Node(initialState(), null, 0));
        while (!path.isEmpty()) {
            var node = path.getLast();
            if (!node.refuted && isComplete(node.state)) {
                var transitions = path.stream()
                        .map(pathNode -> pathNode.transition)
                        .filter(transition -> transition != null)
                        .toList();
                return new Result.Found(transitions, node.state);
            }
            if (node.nextMove == node.moves.size()) {
                backtrack();
                continue;
            }
            if (++steps > maxSteps) {
                return new Result.Undecided(
                        "no order was found in " + maxSteps + " steps; deepest failure: " + deepestFailure);
            }
            var move = node.moves.get(node.nextMove++);
            var linearizedBefore = callIndex.linearizedCount();
            var transition = applyMove(node.state, move);
            if (move.call() != Move.NO_CALL) {
                callIndex.linearize(move.call());
            }
            enter(new Node(transition.after(), transition, linearizedBefore));
        }
        return new Result.Impossible(deepestFailure);
    }

    private boolean isComplete(State state) {
        return callIndex.isComplete() && state.revision() >= revisionObservations.newestRevision();
    }

    private Transition applyMove(State state, Move move) {
        if (move.call() == Move.NO_CALL) {
            var after = state.endLease(move.lease());
            return new Transition(null, move.lease(), scope == Scope.KEYS ? withLease(after, move.lease()) : after);
        }
        var call = callIndex.call(move.call());
        long lease = call.request() instanceof LeaseRevokeRequest revoke ? revoke.getID() : 0;
        return new Transition(call, lease, state.apply(call.request()).after());
    }

    private void enter(Node node) {
        boolean isNewRevision = path.isEmpty() || path.getLast().state.revision() < node.state.revision();
        path.add(node);
        if (isNewRevision && !matchesSerializableReads(node.state)) {
            node.refuted = true;
            return;
        }
        if (linearizeReads(node.state) && (isComplete(node.state) || markVisited(node.state))) {
            node.moves = moves(node.state);
        }
    }

    private boolean matchesSerializableReads(State state) {
        var mismatch = serializableReads.findMismatch(state);
        if (mismatch != null && callIndex.linearizedCount() > maxLinearized) {
            maxLinearized = callIndex.linearizedCount();
            deepestFailure = mismatch;
        }
        return mismatch == null;
    }

    private boolean markVisited(State state) {
        return visited.add(new MemoKey(state.fingerprint(), callIndex.fingerprint()));
    }

    private void backtrack() {
        var node = path.removeLast();
        callIndex.backtrackTo(node.linearizedBefore);
    }

    private long startTimeLimit(State state) {
        return Math.min(callIndex.earliestPendingEnd(), revisionObservations.firstObservedAt(state.revision() + 1));
    }

    // Calls without effects

    /// Linearizes all reads and rejected calls that match this state.
    ///
    /// @return false if a read at this revision has a wrong response
    private boolean linearizeReads(State state) {
        boolean madeProgress = true;
        while (madeProgress) {
            madeProgress = false;
            long limitNanos = startTimeLimit(state);
            for (int callNumber : callIndex.readsAt(state.revision())) {
                var call = callIndex.call(callNumber);
                if (call.startNanos() > limitNanos) {
                    break;
                }
                if (!callIndex.isLinearized(callNumber)) {
                    if (!call.matches(state.apply(call.request()))) {
                        recordMismatch(state, call);
                        return false;
                    }
                    callIndex.linearize(callNumber);
                    madeProgress = true;
                }
            }
            for (int callNumber : callIndex.eligibleOtherCalls(limitNanos)) {
                var call = callIndex.call(callNumber);
                if (call.kind() == Call.Kind.REJECTED && call.matches(state.apply(call.request()))) {
                    callIndex.linearize(callNumber);
                    madeProgress = true;
                }
            }
        }
        return true;
    }

    private void recordMismatch(State state, Call call) {
        if (callIndex.linearizedCount() > maxLinearized) {
            maxLinearized = callIndex.linearizedCount();
            deepestFailure = Transcript.formatOperation(call.operation()) + " is wrong at revision " + state.revision()
                    + ": expected "
                    + Transcript.formatOutcome(state.apply(call.request()).outcome());
        }
    }

    // Calls with effects

    private List<Move> moves(State state) {
        long limitNanos = startTimeLimit(state);
        var eligible = callIndex.eligibleOtherCalls(limitNanos);
        var moves = new ArrayList<Move>();
        addGrants(state, eligible, moves);
        boolean canAdvance = callIndex.canAdvancePast(state.revision());
        int write = callIndex.writeOf(state.revision() + 1);
        boolean isNextObserved = state.revision() < revisionObservations.newestRevision();
        if (canAdvance && write >= 0) {
            addWrite(state, write, limitNanos, moves);
        }
        for (int callNumber : eligible) {
            var call = callIndex.call(callNumber);
            switch (call.kind()) {
                case COMPACTION -> {
                    if (call.minRevision() == state.revision()) {
                        if (call.matches(state.apply(call.request()))) {
                            moves.add(Move.linearize(callNumber));
                        } else {
                            recordMismatch(state, call);
                        }
                    }
                }
                case REVOCATION -> addKeylessRevocation(state, callNumber, limitNanos, moves);
                case REJECTED -> addMovesForRejection(state, call, limitNanos, moves);
                default -> {}
            }
        }
        // These moves come last: until the calls above are linearized, later requests are not eligible, and only lease
        // expiries could explain the revision. A revision that no client observed is tried only to explain a response.
        if (canAdvance && (write < 0 || !isNextObserved)) {
            addUnacknowledged(state, eligible, limitNanos, moves);
        }
        if (moves.isEmpty()) {
            recordDeadEnd(state);
        }
        return moves;
    }

    private void recordDeadEnd(State state) {
        var earliestPending = callIndex.earliestPending();
        if (earliestPending != null && earliestPending.kind() == Call.Kind.REJECTED) {
            recordMismatch(state, earliestPending);
        }
        if (callIndex.linearizedCount() > maxLinearized) {
            maxLinearized = callIndex.linearizedCount();
            long nextRevision = state.revision() + 1;
            int write = callIndex.writeOf(nextRevision);
            deepestFailure = "after revision " + state.revision() + " "
                    + (write >= 0
                            ? Transcript.formatOperation(callIndex.call(write).operation()) + " must be next"
                            : "no operation can have created revision " + nextRevision)
                    + (earliestPending == null
                            ? ""
                            : "; the earliest pending call is "
                                    + Transcript.formatOperation(earliestPending.operation()));
        }
    }

    private void addGrants(State state, List<Integer> eligible, List<Move> moves) {
        for (int callNumber : eligible) {
            var call = callIndex.call(callNumber);
            if (call.kind() == Call.Kind.GRANT && state.revision() <= call.maxRevision()) {
                if (call.matches(state.apply(call.request()))) {
                    moves.add(Move.linearize(callNumber));
                } else if (call.request() instanceof LeaseGrantRequest grant) {
                    addKeylessExpiry(state, grant.getID(), moves);
                }
            }
        }
    }

    private void addWrite(State state, int callNumber, long limitNanos, List<Move> moves) {
        var call = callIndex.call(callNumber);
        if (call.startNanos() > limitNanos) {
            return;
        }
        var step = state.apply(call.request());
        // The write's events depend on the state, and other observations may show more of them than its response does.
        if (call.matches(step)
                && revisionObservations.isConsistentWith(
                        step.after().revision(),
                        step.after().eventsOf(step.after().revision()))) {
            moves.add(Move.linearize(callNumber));
            return;
        }
        if (step.outcome() instanceof Refused(var error) && error == Refusal.LEASE_NOT_FOUND) {
            addUnknownGrants(state, call, limitNanos, moves);
        }
        recordMismatch(state, call);
    }

    /// Adds the candidate causes of the next revision, which no acknowledged write created.
    private void addUnacknowledged(State state, List<Integer> eligible, long limitNanos, List<Move> moves) {
        var likely = new ArrayList<Move>();
        var unlikely = new ArrayList<Move>();
        for (int callNumber : eligible) {
            var call = callIndex.call(callNumber);
            if (call.kind() == Call.Kind.REVOCATION && state.revision() < call.maxRevision()) {
                addIfAllowed(state, Move.linearize(callNumber), likely, unlikely);
            }
        }
        for (int callNumber : callIndex.unknownCalls()) {
            var call = callIndex.call(callNumber);
            if (call.startNanos() > limitNanos) {
                break;
            }
            if (!callIndex.isLinearized(callNumber)
                    && pinnedRevisions.getOrDefault(callNumber, state.revision() + 1) == state.revision() + 1) {
                var step = state.apply(call.request());
                if (step.after().revision() > state.revision()) {
                    addIfAllowed(state, Move.linearize(callNumber), likely, unlikely);
                } else if (step.outcome() instanceof Refused(var error) && error == Refusal.LEASE_NOT_FOUND) {
                    addUnknownGrants(state, call, limitNanos, unlikely);
                }
            }
        }
        for (long lease : leasesWithKeys(state)) {
            boolean usedLater = grantCounts.getOrDefault(lease, 0) == 1
                    && lastUseRevisions.getOrDefault(lease, 0L) > state.revision() + 1;
            if (!usedLater && !excludedExpiries.contains(new LeaseExpiry(lease, state.revision() + 1))) {
                addIfAllowed(state, Move.expire(lease), likely, unlikely);
            }
        }
        moves.addAll(likely);
        moves.addAll(unlikely);
    }

    private static Set<Long> leasesWithKeys(State state) {
        var leases = new TreeSet<Long>(Comparator.naturalOrder());
        for (var kv : state.keysAt(state.revision())) {
            if (kv.getLease() != 0 && state.hasLease(kv.getLease())) {
                leases.add(kv.getLease());
            }
        }
        return leases;
    }

    private void addIfAllowed(State state, Move move, List<Move> likely, List<Move> unlikely) {
        var after = applyMove(state, move).after();
        if (after.revision() == state.revision()) {
            return;
        }
        var events = after.eventsOf(after.revision());
        if (revisionObservations.isConsistentWith(after.revision(), events)) {
            (hints.isConsistentWith(after.revision(), events) ? likely : unlikely).add(move);
        }
    }

    /// Adds the revocation of a lease without keys, which creates no revision.
    private void addKeylessRevocation(State state, int callNumber, long limitNanos, List<Move> moves) {
        var call = callIndex.call(callNumber);
        var step = state.apply(call.request());
        if (!call.matches(step)) {
            recordMismatch(state, call);
            if (call.request() instanceof LeaseRevokeRequest revoke) {
                addUnknownGrant(state, revoke.getID(), limitNanos, moves);
            }
        } else if (step.after().revision() == state.revision() && state.revision() <= call.maxRevision()) {
            moves.add(Move.linearize(callNumber));
        }
    }

    // Deferred effects

    /// Adds the moves that could explain a rejected call.
    private void addMovesForRejection(State state, Call rejectedCall, long limitNanos, List<Move> moves) {
        if (rejectedCall.isRejectedWith(Refusal.LEASE_NOT_FOUND)) {
            for (var put : Requests.puts(rejectedCall.request())) {
                addKeylessExpiry(state, put.getLease(), moves);
            }
        } else {
            // The call failed for another reason, so its leases must have existed.
            addUnknownGrants(state, rejectedCall, limitNanos, moves);
        }
        switch (rejectedCall.request()) {
            case LeaseRevokeRequest revoke -> addKeylessExpiry(state, revoke.getID(), moves);
            case LeaseGrantRequest grant -> addUnknownGrant(state, grant.getID(), limitNanos, moves);
            default -> {}
        }
        for (int callNumber : callIndex.unknownCalls()) {
            var call = callIndex.call(callNumber);
            if (call.startNanos() > limitNanos) {
                break;
            }
            if (!callIndex.isLinearized(callNumber)
                    && call.request() instanceof CompactionRequest
                    && call.matches(state.apply(call.request()))) {
                moves.add(Move.linearize(callNumber));
            }
        }
    }

    private static void addKeylessExpiry(State state, long lease, List<Move> moves) {
        var move = Move.expire(lease);
        if (lease != 0 && state.hasLease(lease) && state.attachedKeys(lease).isEmpty() && !moves.contains(move)) {
            moves.add(move);
        }
    }

    private void addUnknownGrants(State state, Call call, long limitNanos, List<Move> moves) {
        for (var put : Requests.puts(call.request())) {
            if (put.getLease() != 0) {
                addUnknownGrant(state, put.getLease(), limitNanos, moves);
            }
        }
    }

    private void addUnknownGrant(State state, long lease, long limitNanos, List<Move> moves) {
        for (int callNumber : callIndex.unknownCalls()) {
            var move = Move.linearize(callNumber);
            if (!callIndex.isLinearized(callNumber)
                    && !state.hasLease(lease)
                    && callIndex.call(callNumber).startNanos() <= limitNanos
                    && callIndex.call(callNumber).request() instanceof LeaseGrantRequest grant
                    && grant.getID() == lease
                    && !moves.contains(move)) {
                moves.add(move);
            }
        }
    }
}
