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
    static <A> A wrap(A response, Consumer<List<KeyValue>> observer) {
        if (response instanceof RangeEncoder(var header, var rawResponse) && rawResponse.stream() != null) {
            var rest = new ObservedRange(rawResponse.stream(), observer);
            return (A) new RangeEncoder(
                    header,
                    new RawRangeResponse(
                            rawResponse.revision(), rawResponse.kvs(), rest, rawResponse.more(), rawResponse.count()));
        }
        if (response instanceof StreamedResponse<?> streamed && streamed.stream() != null) {
            return (A) new StreamedResponse<>(streamed.outline(), new ObservedRange(streamed.stream(), observer));
        }
        return response;
    }

    @Override
    public long kvCount() {
        return range.kvCount();
    }

    @Override
    public long bytes() {
        return range.bytes();
    }

    @Override
    public int maxKvBytes() {
        return range.maxKvBytes();
    }

    @Override
    public void readNext(long bytes, Callback<List<KeyValue>> callback) {
        range.readNext(bytes, observing(callback));
    }

    @Override
    public void readAll(Callback<List<KeyValue>> callback) {
        range.readAll(observing(callback));
    }

    private Callback<List<KeyValue>> observing(Callback<List<KeyValue>> callback) {
        return Callback.andThen(callback, kvs -> {
            observer.accept(kvs);
            callback.onSuccess(kvs);
        });
    }

    @Override
    public void close() {
        range.close();
    }
}
