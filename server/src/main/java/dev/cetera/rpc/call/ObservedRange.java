package dev.cetera.rpc.call;

import dev.cetera.node.Callback;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.StreamedRange;
import dev.cetera.node.StreamedResponse;
import dev.cetera.schema.KeyValue;
import java.util.List;
import java.util.function.Consumer;

/// Shows each chunk of a streamed response to an observer before it is sent. As thread-safe as the range that it wraps.
record ObservedRange(StreamedRange range, Consumer<List<KeyValue>> observer) implements StreamedRange {
    /// Returns a response whose streamed part, if it has one, is observed.
    @SuppressWarnings("unchecked") // the response keeps its type
    static <A> A in(A response, Consumer<List<KeyValue>> observer) {
        if (response instanceof RangeEncoder(var header, var answer) && answer.rest() != null) {
            var rest = new ObservedRange(answer.rest(), observer);
            return (A) new RangeEncoder(
                    header, new RawRangeResponse(answer.revision(), answer.kvs(), rest, answer.more(), answer.count()));
        }
        if (response instanceof StreamedResponse<?> streamed && streamed.rest() != null) {
            return (A) new StreamedResponse<>(streamed.outline(), new ObservedRange(streamed.rest(), observer));
        }
        return response;
    }

    @Override
    public long number() {
        return range.number();
    }

    @Override
    public long bytes() {
        return range.bytes();
    }

    @Override
    public void next(long bytes, Callback<List<KeyValue>> callback) {
        range.next(bytes, observing(callback));
    }

    @Override
    public void all(Callback<List<KeyValue>> callback) {
        range.all(observing(callback));
    }

    private Callback<List<KeyValue>> observing(Callback<List<KeyValue>> callback) {
        return Callback.onTheWayTo(callback, kvs -> {
            observer.accept(kvs);
            callback.done(kvs);
        });
    }

    @Override
    public void close() {
        range.close();
    }
}
