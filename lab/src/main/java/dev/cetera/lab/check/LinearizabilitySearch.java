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
    enum Depth {
        /// Only key operations. Every lease always exists and may delete its keys at any time; compactions and
        /// rejections are ignored. This relaxation has few choices and fails fast, and if it has no order,
        /// neither does the full history.
        KEYS,
        ALL
    }

    /// The result of a search.
    sealed interface Result {
        record Found(List<Transition> turns, State last) implements Result {}

        record Impossible(String why) implements Result {}

        record Undecided(String why) implements Result {}
    }

    /// One state change.
    ///
    /// @param call the call that caused it; null for a lease expiry
    /// @param lease the lease that ended; 0 for none
    record Transition(@Nullable Call call, long lease, State after) {}

    private record Move(int call, long lease) {
        static final int NOBODY = -1;

        static Move linearize(int call) {
            return new Move(call, 0);
        }

        static Move end(long lease) {
            return new Move(NOBODY, lease);
        }
    }

    private record Tried(long state, long done) {}

    /// A node on the search path.
    private static final class Node {
        final State state;
        final @Nullable Transition turn;
        final int progressBefore;
        List<Move> moves = List.of();
        int next;
        boolean refuted;

        Node(State state, @Nullable Transition transition, int progressBefore) {
            this.state = state;
            this.turn = transition;
            this.progressBefore = progressBefore;
        }
    }

    private final Depth depth;
    private final CallIndex callIndex;
    private final RevisionObservations revisionObservations;
    private final RevisionObservations hints;
    private final SerializableReads serializableReads;
    private final Set<LeaseEnd> excluded;
    private final int maxSteps;
    private final Map<Long, Integer> grants = new HashMap<>();
    private final Set<Long> referencedLeases = new TreeSet<>();
    private final Map<Long, Long> lastUse = new HashMap<>();
    private final Map<Integer, Long> pinnedRevisions = new HashMap<>();
    private final Set<Tried> tried = new HashSet<>();
    private final List<Node> path = new ArrayList<>();
    private int steps;
    private int furthest = -1;
    private String furthestFailure = "";

    /// Prepares a search.
    ///
    /// @param revisionObservations the observations that every revision must match
    /// @param hints the observations to prefer when there is a choice
    /// @param excluded the lease expiries to rule out
    /// @param maxSteps the number of moves after which the search gives up
    LinearizabilitySearch(
            History history,
            Depth depth,
            RevisionObservations revisionObservations,
            RevisionObservations hints,
            Set<LeaseEnd> excluded,
            int maxSteps) {
        this.depth = depth;
        this.callIndex = new CallIndex(history, depth);
        this.revisionObservations = revisionObservations;
        this.hints = hints;
        this.serializableReads = new SerializableReads(history);
        this.excluded = excluded;
        this.maxSteps = maxSteps;
        for (var operation : history.operations()) {
            noteLeases(operation);
        }
        noteUniquePuts(history);
    }

    private State initialState() {
        var state = State.EMPTY;
        if (depth == Depth.KEYS) {
            for (long lease : referencedLeases) {
                state = granted(state, lease);
            }
        }
        return state;
    }

    private static State granted(State state, long lease) {
        return state.apply(LeaseGrantRequest.newBuilder().setID(lease).build()).after();
    }

    private void noteLeases(Operation operation) {
        for (var put : Requests.puts(operation.request())) {
            if (put.getLease() != 0) {
                referencedLeases.add(put.getLease());
            }
        }
        var call = Call.of(operation);
        if (call != null && call.request() instanceof LeaseGrantRequest grant) {
            grants.merge(grant.getID(), 1, Integer::sum);
        }
        if (call != null
                && call.kind() == Call.Kind.WRITE
                && call.request() instanceof PutRequest put
                && put.getLease() != 0) {
            lastUse.merge(put.getLease(), call.from() + 1, Math::max);
        }
    }

    /// Pins an unknown operation to a revision if it is the only writer of a key and value observed at that revision.
    private void noteUniquePuts(History history) {
        record Value(ByteString key, ByteString value) {}
        var counts = new HashMap<Value, Integer>();
        var copied = new HashSet<ByteString>();
        for (var operation : history.operations()) {
            for (var put : Requests.puts(operation.request())) {
                counts.merge(new Value(put.getKey(), put.getValue()), 1, Integer::sum);
                if (put.getIgnoreValue()) {
                    copied.add(put.getKey());
                }
            }
        }
        var seen = new HashMap<Value, TreeSet<Long>>();
        revisionObservations
                .puts()
                .forEach((revision, keys) -> keys.values()
                        .forEach(kv -> seen.computeIfAbsent(new Value(kv.getKey(), kv.getValue()), _ -> new TreeSet<>())
                                .add(revision)));
        for (int number : callIndex.unknowns()) {
            for (var put : Requests.puts(callIndex.call(number).request())) {
                var value = new Value(put.getKey(), put.getValue());
                var at = seen.get(value);
                if (at != null
                        && at.size() == 1
                        && counts.getOrDefault(value, 0) == 1
                        && !copied.contains(put.getKey())) {
                    pinnedRevisions.put(number, at.first());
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
                        .map(one -> one.turn)
                        .filter(transition -> transition != null)
                        .toList();
                return new Result.Found(transitions, node.state);
            }
            if (node.next == node.moves.size()) {
                leave();
                continue;
            }
            if (++steps > maxSteps) {
                return new Result.Undecided(
                        "no order was found in " + maxSteps + " steps; deepest failure: " + furthestFailure);
            }
            var move = node.moves.get(node.next++);
            var before = callIndex.progress();
            var transition = applyMove(node.state, move);
            if (move.call() != Move.NOBODY) {
                callIndex.linearize(move.call());
            }
            enter(new Node(transition.after(), transition, before));
        }
        return new Result.Impossible(furthestFailure);
    }

    private boolean isComplete(State state) {
        return callIndex.isComplete() && state.revision() >= revisionObservations.newest();
    }

    private Transition applyMove(State state, Move move) {
        if (move.call() == Move.NOBODY) {
            var after = state.endLease(move.lease());
            return new Transition(null, move.lease(), depth == Depth.KEYS ? granted(after, move.lease()) : after);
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
        if (linearizeReads(node.state) && (isComplete(node.state) || isNew(node.state))) {
            node.moves = moves(node.state);
        }
    }

    private boolean matchesSerializableReads(State state) {
        var wrong = serializableReads.complaint(state);
        if (wrong != null && callIndex.progress() > furthest) {
            furthest = callIndex.progress();
            furthestFailure = wrong;
        }
        return wrong == null;
    }

    private boolean isNew(State state) {
        return tried.add(new Tried(state.print(), callIndex.fingerprint()));
    }

    private void leave() {
        var node = path.removeLast();
        callIndex.backtrackTo(node.progressBefore);
    }

    private long limit(State state) {
        return Math.min(callIndex.limit(), revisionObservations.knownBy(state.revision() + 1));
    }

    // Calls without effects

    /// Linearizes all reads and rejected calls that match this state.
    ///
    /// @return false if a read at this revision has a wrong response
    private boolean linearizeReads(State state) {
        boolean more = true;
        while (more) {
            more = false;
            long limit = limit(state);
            for (int number : callIndex.readsAt(state.revision())) {
                var call = callIndex.call(number);
                if (call.called() > limit) {
                    break;
                }
                if (!callIndex.isDone(number)) {
                    if (!call.fits(state.apply(call.request()))) {
                        recordMismatch(state, call);
                        return false;
                    }
                    callIndex.linearize(number);
                    more = true;
                }
            }
            for (int number : callIndex.others(limit)) {
                var call = callIndex.call(number);
                if (call.kind() == Call.Kind.REFUSED && call.fits(state.apply(call.request()))) {
                    callIndex.linearize(number);
                    more = true;
                }
            }
        }
        return true;
    }

    private void recordMismatch(State state, Call call) {
        if (callIndex.progress() > furthest) {
            furthest = callIndex.progress();
            furthestFailure = Transcript.line(call.operation()) + " is wrong at revision " + state.revision()
                    + ": expected "
                    + Transcript.outcome(state.apply(call.request()).outcome());
        }
    }

    // Calls with effects

    private List<Move> moves(State state) {
        long limit = limit(state);
        var open = callIndex.others(limit);
        var moves = new ArrayList<Move>();
        addGrants(state, open, moves);
        boolean mayLeave = callIndex.mayLeave(state.revision());
        int write = callIndex.writeOf(state.revision() + 1);
        boolean isKnown = state.revision() < revisionObservations.newest();
        if (mayLeave && write >= 0) {
            addWrite(state, write, limit, moves);
        }
        for (int number : open) {
            var call = callIndex.call(number);
            switch (call.kind()) {
                case COMPACTION -> {
                    if (call.from() == state.revision()) {
                        if (call.fits(state.apply(call.request()))) {
                            moves.add(Move.linearize(number));
                        } else {
                            recordMismatch(state, call);
                        }
                    }
                }
                case REVOCATION -> addKeylessRevocation(state, number, limit, moves);
                case REFUSED -> addMovesForRejection(state, call, limit, moves);
                default -> {}
            }
        }
        // These moves come last: until the calls above are linearized, later requests are not eligible, and only lease
        // expiries could explain the revision. A revision that no client observed is tried only to explain a response.
        if (mayLeave && (write < 0 || !isKnown)) {
            addUnacknowledged(state, open, limit, moves);
        }
        if (moves.isEmpty()) {
            recordDeadEnd(state);
        }
        return moves;
    }

    private void recordDeadEnd(State state) {
        var urgent = callIndex.earliestPending();
        if (urgent != null && urgent.kind() == Call.Kind.REFUSED) {
            recordMismatch(state, urgent);
        }
        if (callIndex.progress() > furthest) {
            furthest = callIndex.progress();
            long next = state.revision() + 1;
            int write = callIndex.writeOf(next);
            furthestFailure = "after revision " + state.revision() + " "
                    + (write >= 0
                            ? Transcript.line(callIndex.call(write).operation()) + " must be next"
                            : "no operation can have created revision " + next)
                    + (urgent == null ? "" : "; the earliest pending call is " + Transcript.line(urgent.operation()));
        }
    }

    private void addGrants(State state, List<Integer> open, List<Move> moves) {
        for (int number : open) {
            var call = callIndex.call(number);
            if (call.kind() == Call.Kind.GRANT && state.revision() <= call.until()) {
                if (call.fits(state.apply(call.request()))) {
                    moves.add(Move.linearize(number));
                } else if (call.request() instanceof LeaseGrantRequest grant) {
                    addKeylessExpiry(state, grant.getID(), moves);
                }
            }
        }
    }

    private void addWrite(State state, int number, long limit, List<Move> moves) {
        var call = callIndex.call(number);
        if (call.called() > limit) {
            return;
        }
        var step = state.apply(call.request());
        // The write's events depend on the state, and other observations may show more of them than its response does.
        if (call.fits(step)
                && revisionObservations.allow(
                        step.after().revision(),
                        step.after().eventsOf(step.after().revision()))) {
            moves.add(Move.linearize(number));
            return;
        }
        if (step.outcome() instanceof Refused(var why) && why == Refusal.LEASE_NOT_FOUND) {
            addUnknownGrants(state, call, limit, moves);
        }
        recordMismatch(state, call);
    }

    /// Adds the candidate causes of the next revision, which no acknowledged write created.
    private void addUnacknowledged(State state, List<Integer> open, long limit, List<Move> moves) {
        var likely = new ArrayList<Move>();
        var others = new ArrayList<Move>();
        for (int number : open) {
            var call = callIndex.call(number);
            if (call.kind() == Call.Kind.REVOCATION && state.revision() < call.until()) {
                addIfAllowed(state, Move.linearize(number), likely, others);
            }
        }
        for (int number : callIndex.unknowns()) {
            var call = callIndex.call(number);
            if (call.called() > limit) {
                break;
            }
            if (!callIndex.isDone(number)
                    && pinnedRevisions.getOrDefault(number, state.revision() + 1) == state.revision() + 1) {
                var step = state.apply(call.request());
                if (step.after().revision() > state.revision()) {
                    addIfAllowed(state, Move.linearize(number), likely, others);
                } else if (step.outcome() instanceof Refused(var why) && why == Refusal.LEASE_NOT_FOUND) {
                    addUnknownGrants(state, call, limit, others);
                }
            }
        }
        for (long lease : leasesWithKeys(state)) {
            boolean usedLater =
                    grants.getOrDefault(lease, 0) == 1 && lastUse.getOrDefault(lease, 0L) > state.revision() + 1;
            if (!usedLater && !excluded.contains(new LeaseEnd(lease, state.revision() + 1))) {
                addIfAllowed(state, Move.end(lease), likely, others);
            }
        }
        moves.addAll(likely);
        moves.addAll(others);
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

    private void addIfAllowed(State state, Move move, List<Move> likely, List<Move> others) {
        var after = applyMove(state, move).after();
        if (after.revision() == state.revision()) {
            return;
        }
        var events = after.eventsOf(after.revision());
        if (revisionObservations.allow(after.revision(), events)) {
            (hints.allow(after.revision(), events) ? likely : others).add(move);
        }
    }

    /// Adds the revocation of a lease without keys, which creates no revision.
    private void addKeylessRevocation(State state, int number, long limit, List<Move> moves) {
        var call = callIndex.call(number);
        var step = state.apply(call.request());
        if (!call.fits(step)) {
            recordMismatch(state, call);
            if (call.request() instanceof LeaseRevokeRequest revoke) {
                addUnknownGrant(state, revoke.getID(), limit, moves);
            }
        } else if (step.after().revision() == state.revision() && state.revision() <= call.until()) {
            moves.add(Move.linearize(number));
        }
    }

    // Deferred effects

    /// Adds the moves that could explain a rejected call.
    private void addMovesForRejection(State state, Call refused, long limit, List<Move> moves) {
        if (refused.isRefusedFor(Refusal.LEASE_NOT_FOUND)) {
            for (var put : Requests.puts(refused.request())) {
                addKeylessExpiry(state, put.getLease(), moves);
            }
        } else {
            // The call failed for another reason, so its leases must have existed.
            addUnknownGrants(state, refused, limit, moves);
        }
        switch (refused.request()) {
            case LeaseRevokeRequest revoke -> addKeylessExpiry(state, revoke.getID(), moves);
            case LeaseGrantRequest grant -> addUnknownGrant(state, grant.getID(), limit, moves);
            default -> {}
        }
        for (int number : callIndex.unknowns()) {
            var call = callIndex.call(number);
            if (call.called() > limit) {
                break;
            }
            if (!callIndex.isDone(number)
                    && call.request() instanceof CompactionRequest
                    && call.fits(state.apply(call.request()))) {
                moves.add(Move.linearize(number));
            }
        }
    }

    private static void addKeylessExpiry(State state, long lease, List<Move> moves) {
        var move = Move.end(lease);
        if (lease != 0 && state.hasLease(lease) && state.attached(lease).isEmpty() && !moves.contains(move)) {
            moves.add(move);
        }
    }

    private void addUnknownGrants(State state, Call call, long limit, List<Move> moves) {
        for (var put : Requests.puts(call.request())) {
            if (put.getLease() != 0) {
                addUnknownGrant(state, put.getLease(), limit, moves);
            }
        }
    }

    private void addUnknownGrant(State state, long lease, long limit, List<Move> moves) {
        for (int number : callIndex.unknowns()) {
            var move = Move.linearize(number);
            if (!callIndex.isDone(number)
                    && !state.hasLease(lease)
                    && callIndex.call(number).called() <= limit
                    && callIndex.call(number).request() instanceof LeaseGrantRequest grant
                    && grant.getID() == lease
                    && !moves.contains(move)) {
                moves.add(move);
            }
        }
    }
}
