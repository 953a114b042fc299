package dev.cetera.lab.check;

import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import io.grpc.Status;
import java.util.List;
import java.util.Set;

/// Checks that every request gets a definite outcome while no fault is active. The only exception is a lack of space: a
/// member reports that error and may still have executed the request.
public final class Availability {
    static final String NAME = "Availability";

    private Availability() {}

    /// Looks at all calls that were made in a time of calm.
    ///
    /// @param from    when all had been calm for a while
    /// @param until   up to here clients waited for their answers, however long
    /// @param members that were there all the time
    /// @return how many calls that were
    /// @throws Violation when one of them has no outcome
    public static int check(History history, long from, long until, Set<String> members) {
        var calls = history.operations().stream()
                .filter(call -> call.called() >= from && call.called() < until && members.contains(call.member()))
                .toList();
        for (var call : calls) {
            if (isOpen(call)) {
                throw new Violation(
                        NAME,
                        "nothing kept a member from answering " + Transcript.line(call),
                        new History(List.of(call), List.of(), false, history.members()));
            }
        }
        return calls.size();
    }

    private static boolean isOpen(Operation call) {
        return call.outcome() instanceof Outcome.Unknown(var why)
                && !why.startsWith(Status.Code.RESOURCE_EXHAUSTED.name());
    }
}
