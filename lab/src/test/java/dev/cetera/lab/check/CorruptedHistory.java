package dev.cetera.lab.check;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// A valid history with an injected error.
final class CorruptedHistory {
    private CorruptedHistory() {}

    /// Replaces the response to one operation.
    static History answer(History history, Operation operation, Message response) {
        return operation(history, with(operation, new Outcome.Answered(response)));
    }

    static Operation with(Operation operation, Outcome outcome) {
        long ended = outcome instanceof Outcome.Unknown
                ? Operation.NEVER
                : operation.ended() == Operation.NEVER ? operation.called() + 1 : operation.ended();
        return new Operation(
                operation.number(),
                operation.client(),
                operation.member(),
                operation.request(),
                operation.called(),
                ended,
                outcome);
    }

    /// Returns a copy with other call and end times.
    static Operation at(Operation operation, long called, long ended) {
        return new Operation(
                operation.number(),
                operation.client(),
                operation.member(),
                operation.request(),
                called,
                ended,
                operation.outcome());
    }

    /// Replaces the operation with the same number.
    static History operation(History history, Operation changed) {
        return operations(
                history,
                operations -> operations.stream()
                        .map(one -> one.number() == changed.number() ? changed : one)
                        .toList());
    }

    static History operations(History history, UnaryOperator<List<Operation>> change) {
        return new History(change.apply(history.operations()), history.watches(), history.settled(), history.members());
    }

    /// Replaces the responses on one stream of a watch.
    static History told(
            History history,
            int watch,
            int leg,
            Function<List<Watch.TimedResponse>, List<Watch.TimedResponse>> change) {
        var watches = new ArrayList<>(history.watches());
        var legs = new ArrayList<>(watches.get(watch).legs());
        var old = legs.get(leg);
        legs.set(
                leg,
                new Watch.WatchStream(old.member(), old.request(), old.asked(), change.apply(old.told()), old.end()));
        watches.set(watch, new Watch(watches.get(watch).number(), legs));
        return new History(history.operations(), watches, history.settled(), history.members());
    }

    /// Replaces one response.
    static List<Watch.TimedResponse> response(
            List<Watch.TimedResponse> told, int number, UnaryOperator<WatchResponse.Builder> change) {
        var changed = new ArrayList<>(told);
        var old = told.get(number);
        changed.set(
                number,
                new Watch.TimedResponse(
                        old.at(), change.apply(old.response().toBuilder()).build()));
        return changed;
    }
}
