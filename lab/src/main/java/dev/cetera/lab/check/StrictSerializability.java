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
    private final Set<LeaseExpiry> excludedExpiries;

    private StrictSerializability(History history, Set<LeaseExpiry> excludedExpiries) {
        this.history = history;
        this.excludedExpiries = excludedExpiries;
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
    /// @param excludedExpiries the lease expiries to rule out
    static Linearization check(History history, Set<LeaseExpiry> excludedExpiries, int maxSteps) {
        return new StrictSerializability(history, excludedExpiries).check(maxSteps);
    }

    private Linearization check(int maxSteps) {
        history.operations().forEach(this::checkValidation);
        var hints = RevisionObservations.of(history, RevisionObservations.Trust.WATCH_EVENTS);
        checkRevisionCount(hints.newestRevision());
        var failureReasons = new ArrayList<String>();
        // A watch may have received wrong events or missed some. In that case a lower trust level finds an order, and
        // the watch checkers report the violation.
        for (var trust : RevisionObservations.Trust.values()) {
            var linearization = search(RevisionObservations.of(history, trust), hints, maxSteps, failureReasons);
            if (linearization != null) {
                return linearization;
            }
        }
        throw violation(failureReasons.getLast());
    }

    private Violation violation(String message) {
        return new Violation(NAME, message, history);
    }

    /// Searches with key operations only, then with all operations.
    ///
    /// @param failureReasons collects the reason if no order exists
    /// @return the linearization, or null if no order exists
    private @Nullable Linearization search(
            RevisionObservations revisionObservations,
            RevisionObservations hints,
            int maxSteps,
            List<String> failureReasons) {
        Linearization linearization = null;
        for (var scope : LinearizabilitySearch.Scope.values()) {
            linearization = switch (new LinearizabilitySearch(
                            history, scope, revisionObservations, hints, excludedExpiries, maxSteps)
                    .run()) {
                case LinearizabilitySearch.Result.Found(var transitions, var finalState) ->
                    toLinearization(transitions, finalState, revisionObservations);
                case LinearizabilitySearch.Result.Undecided(var reason) -> Linearization.undecided(reason);
                case LinearizabilitySearch.Result.Impossible(var reason) -> {
                    failureReasons.add(reason);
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
            List<LinearizabilitySearch.Transition> transitions,
            State finalState,
            RevisionObservations revisionObservations) {
        var records = new ArrayList<Linearization.RevisionRecord>();
        long notBefore = Long.MIN_VALUE;
        for (var transition : transitions) {
            long revision = transition.after().revision();
            var call = transition.call();
            boolean hasFixedPosition = call != null
                    && switch (call.kind()) {
                        case WRITE, COMPACTION -> true;
                        case UNKNOWN, REVOCATION -> revision > records.size() + 1;
                        case READ, GRANT, REJECTED -> false;
                    };
            if (call != null && hasFixedPosition) {
                notBefore = Math.max(notBefore, call.startNanos());
            }
            if (revision > records.size() + 1) {
                notBefore = Math.max(notBefore, revisionObservations.lastReadOf(revision - 1));
                records.add(new Linearization.RevisionRecord(
                        revision,
                        transition.after().eventsOf(revision),
                        call == null ? null : call.operation(),
                        transition.lease(),
                        notBefore,
                        revisionObservations.firstObservedAt(revision)));
            }
        }
        return Linearization.of(records, finalState);
    }

    // Checks that need no search

    /// Checks that a request fails validation if and only if it is invalid.
    private void checkValidation(Operation operation) {
        var expected = RequestValidity.validate(operation.request());
        if (operation.outcome() instanceof Outcome.Succeeded && expected != null) {
            throw violation(Transcript.formatOperation(operation) + ": must be rejected with " + expected.text());
        }
        if (operation.outcome() instanceof Outcome.Rejected error
                && expected == null
                && VALIDATION_ERRORS.contains(error.text())) {
            throw violation(Transcript.formatOperation(operation) + ": a valid request failed validation");
        }
        if (operation.outcome() instanceof Outcome.Rejected error
                && operation.request() instanceof RangeRequest range
                && range.getSerializable()) {
            checkRejectedRead(operation, range, error.text());
        }
    }

    /// Checks that there are enough requests to account for all observed revisions.
    private void checkRevisionCount(long newestRevision) {
        long possibleWrites = history.operations().stream()
                .filter(operation -> !(operation.request() instanceof RangeRequest))
                .count();
        if (newestRevision - 1 > possibleWrites) {
            throw violation("revision " + newestRevision + " was observed, but only " + possibleWrites
                    + " requests can have written");
        }
    }

    // Rejected serializable reads

    private void checkRejectedRead(Operation operation, RangeRequest range, String text) {
        boolean possible = true;
        if (text.equals(Refusal.COMPACTED.text())) {
            possible = mayBeCompacted(range.getRevision(), operation.endNanos());
        } else if (text.equals(Refusal.FUTURE_REVISION.text())) {
            possible = range.getRevision() > 1;
        }
        if (!possible) {
            throw violation(Transcript.formatOperation(operation) + ": the error's condition never held");
        }
    }

    private boolean mayBeCompacted(long revision, long timeNanos) {
        return history.operations().stream()
                .anyMatch(operation -> operation.request() instanceof CompactionRequest compaction
                        && !(operation.outcome() instanceof Outcome.Rejected)
                        && operation.startNanos() <= timeNanos
                        && compaction.getRevision() > revision);
    }
}
