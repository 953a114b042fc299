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
    static History withResponse(History history, Operation operation, Message response) {
        return withOperation(history, withOutcome(operation, new Outcome.Succeeded(response)));
    }

    static Operation withOutcome(Operation operation, Outcome outcome) {
        long endedAt = outcome instanceof Outcome.Unknown
                ? Operation.NEVER
                : operation.endNanos() == Operation.NEVER ? operation.startNanos() + 1 : operation.endNanos();
        return new Operation(
                operation.number(),
                operation.client(),
                operation.member(),
                operation.request(),
                operation.startNanos(),
                endedAt,
                outcome);
    }

    /// Returns a copy with other call and end times.
    static Operation withTimes(Operation operation, long calledAt, long endedAt) {
        return new Operation(
                operation.number(),
                operation.client(),
                operation.member(),
                operation.request(),
                calledAt,
                endedAt,
                operation.outcome());
    }

    /// Replaces the operation with the same number.
    static History withOperation(History history, Operation changed) {
        return withOperations(
                history,
                operations -> operations.stream()
                        .map(existing -> existing.number() == changed.number() ? changed : existing)
                        .toList());
    }

    static History withOperations(History history, UnaryOperator<List<Operation>> change) {
        return new History(
                change.apply(history.operations()), history.watches(), history.isSettled(), history.maxMembers());
    }

    /// Replaces the responses on one stream of a watch.
    static History withWatchResponses(
            History history,
            int watchIndex,
            int streamIndex,
            Function<List<Watch.TimedResponse>, List<Watch.TimedResponse>> change) {
        var watches = new ArrayList<>(history.watches());
        var streams = new ArrayList<>(watches.get(watchIndex).streams());
        var original = streams.get(streamIndex);
        streams.set(
                streamIndex,
                new Watch.WatchStream(
                        original.member(),
                        original.request(),
                        original.sentNanos(),
                        change.apply(original.responses()),
                        original.end()));
        watches.set(watchIndex, new Watch(watches.get(watchIndex).number(), streams));
        return new History(history.operations(), watches, history.isSettled(), history.maxMembers());
    }

    /// Replaces one response.
    static List<Watch.TimedResponse> replaceResponse(
            List<Watch.TimedResponse> responses, int index, UnaryOperator<WatchResponse.Builder> change) {
        var changed = new ArrayList<>(responses);
        var original = responses.get(index);
        changed.set(
                index,
                new Watch.TimedResponse(
                        original.receivedNanos(),
                        change.apply(original.response().toBuilder()).build()));
        return changed;
    }
}
