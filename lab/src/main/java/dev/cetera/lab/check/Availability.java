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

    /// Checks all calls made during a fault-free period.
    ///
    /// @param fromNanos the start of the period, some time after the last fault
    /// @param untilNanos the end of the period, in which clients waited for responses without a timeout
    /// @param members the members that were running throughout
    /// @return the number of calls checked
    /// @throws Violation if a call has no definite outcome
    public static int check(History history, long fromNanos, long untilNanos, Set<String> members) {
        var calls = history.operations().stream()
                .filter(call -> call.startNanos() >= fromNanos
                        && call.startNanos() < untilNanos
                        && members.contains(call.member()))
                .toList();
        for (var call : calls) {
            if (lacksOutcome(call)) {
                throw new Violation(
                        NAME,
                        "no fault was active, but there was no response to " + Transcript.formatOperation(call),
                        new History(List.of(call), List.of(), false, history.maxMembers()));
            }
        }
        return calls.size();
    }

    private static boolean lacksOutcome(Operation call) {
        return call.outcome() instanceof Outcome.Unknown(var reason)
                && !reason.startsWith(Status.Code.RESOURCE_EXHAUSTED.name());
    }
}
