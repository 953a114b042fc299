package dev.cetera.lab.history;

import java.util.List;

/// The requests and responses of all clients.
///
/// @param operations the unary calls, in invocation order
/// @param isSettled whether the faults had ended and all responses had arrived by the end, so that every open watch has
///     received all its events
/// @param maxMembers the maximum number of members
public record History(List<Operation> operations, List<Watch> watches, boolean isSettled, int maxMembers) {
    public History {
        operations = List.copyOf(operations);
        watches = List.copyOf(watches);
    }
}
