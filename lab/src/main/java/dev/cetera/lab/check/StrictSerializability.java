package dev.cetera.lab.check;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.model.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks the KV API's guarantees: atomicity, durability and strict serializability. There must be one order of all
/// operations, including transactions, compactions and lease expiries, in which each takes effect between its call and
/// its response and every response is correct.
///
/// - A put, delete or transaction with unknown outcome takes effect at any time after its call, or never.
/// - A rejected request has no effect, and the reason for the rejection was true at some point.
/// - Anything that a client observed, even through a watch or a serializable read, is visible to every later operation.
/// - A serializable read may be stale, but must match the state at the revision in its header.
/// - HashKV matches the revision and compact revision that it reports.
///
/// The history must start from an empty store and contain every mutating request.
public final class StrictSerializability {
    private static final String NAME = "StrictSerializability";
    static final int MAX_STEPS = 400_000;

    private static final Set<String> VALIDATION_ERRORS = Set.of(
            Refusal.EMPTY_KEY.text(),
            Refusal.VALUE_PROVIDED.text(),
            Refusal.LEASE_PROVIDED.text(),
            Refusal.TOO_MANY_OPS.text(),
            Refusal.DUPLICATE_KEY.text(),
            Refusal.INVALID_SORT_OPTION.text());

    private final History history;
    private final Set<LeaseEnd> excluded;

    private StrictSerializability(History history, Set<LeaseEnd> excluded) {
        this.history = history;
        this.excluded = excluded;
    }

    /// Searches for a valid order.
    ///
    /// @return the linearization, which is undecided if the search reached its step limit
    /// @throws Violation if no valid order exists
    public static Linearization check(History history) {
        return check(history, Set.of(), MAX_STEPS);
    }

    /// Searches for a valid order within a step limit.
    ///
    /// @param excluded the lease expiries to rule out
    static Linearization check(History history, Set<LeaseEnd> excluded, int maxSteps) {
        return new StrictSerializability(history, excluded).check(maxSteps);
    }

    private Linearization check(int maxSteps) {
        history.operations().forEach(this::checkRefusal);
        var hints = RevisionObservations.of(history, RevisionObservations.Trust.TOLD);
        checkCount(hints.newest());
        var impossible = new ArrayList<String>();
        // A watch may have received wrong events or missed some. In that case a lower trust level finds an order, and
        // the watch checkers report the violation.
        for (var trust : RevisionObservations.Trust.values()) {
            var linearization = search(RevisionObservations.of(history, trust), hints, maxSteps, impossible);
            if (linearization != null) {
                return linearization;
            }
        }
        throw violation(impossible.getLast());
    }

    private Violation violation(String complaint) {
        return new Violation(NAME, complaint, history);
    }

    /// Searches with key operations only, then with all operations.
    ///
    /// @param impossible collects the reason if no order exists
    /// @return the linearization, or null if no order exists
    private @Nullable Linearization search(
            RevisionObservations revisionObservations,
            RevisionObservations hints,
            int maxSteps,
            List<String> impossible) {
        Linearization linearization = null;
        for (var depth : LinearizabilitySearch.Depth.values()) {
            linearization =
                    switch (new LinearizabilitySearch(history, depth, revisionObservations, hints, excluded, maxSteps)
                            .run()) {
                        case LinearizabilitySearch.Result.Found(var transitions, var last) ->
                            toLinearization(transitions, last, revisionObservations);
                        case LinearizabilitySearch.Result.Undecided(var why) -> Linearization.undecided(why);
                        case LinearizabilitySearch.Result.Impossible(var why) -> {
                            impossible.add(why);
                            yield null;
                        }
                    };
            if (linearization == null || !linearization.isDecided()) {
                return linearization;
            }
        }
        return linearization;
    }

    private static Linearization toLinearization(
            List<LinearizabilitySearch.Transition> transitions, State last, RevisionObservations revisionObservations) {
        var records = new ArrayList<Linearization.RevisionRecord>();
        long notBefore = Long.MIN_VALUE;
        for (var transition : transitions) {
            long revision = transition.after().revision();
            var call = transition.call();
            boolean isPlaced = call != null
                    && switch (call.kind()) {
                        case WRITE, COMPACTION -> true;
                        case UNKNOWN, REVOCATION -> revision > records.size() + 1;
                        case READ, GRANT, REFUSED -> false;
                    };
            if (call != null && isPlaced) {
                notBefore = Math.max(notBefore, call.called());
            }
            if (revision > records.size() + 1) {
                notBefore = Math.max(notBefore, revisionObservations.lastReadOf(revision - 1));
                records.add(new Linearization.RevisionRecord(
                        revision,
                        transition.after().eventsOf(revision),
                        call == null ? null : call.operation(),
                        transition.lease(),
                        notBefore,
                        revisionObservations.knownBy(revision)));
            }
        }
        return Linearization.of(records, last);
    }

    // Checks that need no search

    /// Checks that a request fails validation if and only if it is invalid.
    private void checkRefusal(Operation operation) {
        var expected = RequestValidity.refusal(operation.request());
        if (operation.outcome() instanceof Outcome.Answered && expected != null) {
            throw violation(Transcript.line(operation) + ": must be rejected with " + expected.text());
        }
        if (operation.outcome() instanceof Outcome.Refused refused
                && expected == null
                && VALIDATION_ERRORS.contains(refused.text())) {
            throw violation(Transcript.line(operation) + ": a valid request failed validation");
        }
        if (operation.outcome() instanceof Outcome.Refused refused
                && operation.request() instanceof RangeRequest range
                && range.getSerializable()) {
            checkRefused(operation, range, refused.text());
        }
    }

    /// Checks that there are enough requests to account for all observed revisions.
    private void checkCount(long newest) {
        long writers = history.operations().stream()
                .filter(operation -> !(operation.request() instanceof RangeRequest))
                .count();
        if (newest - 1 > writers) {
            throw violation(
                    "revision " + newest + " was observed, but only " + writers + " requests can have written");
        }
    }

    // Rejected serializable reads

    private void checkRefused(Operation operation, RangeRequest range, String text) {
        boolean possible = true;
        if (text.equals(Refusal.COMPACTED.text())) {
            possible = mayBeCompacted(range.getRevision(), operation.ended());
        } else if (text.equals(Refusal.FUTURE_REVISION.text())) {
            possible = range.getRevision() > 1;
        }
        if (!possible) {
            throw violation(Transcript.line(operation) + ": the error's condition never held");
        }
    }

    private boolean mayBeCompacted(long revision, long by) {
        return history.operations().stream()
                .anyMatch(operation -> operation.request() instanceof CompactionRequest compaction
                        && !(operation.outcome() instanceof Outcome.Refused)
                        && operation.called() <= by
                        && compaction.getRevision() > revision);
    }
}
