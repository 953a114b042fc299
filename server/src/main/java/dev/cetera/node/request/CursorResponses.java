package dev.cetera.node.request;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.SortMemory;
import dev.cetera.node.StreamedRange;
import dev.cetera.node.StreamedResponse;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/// Turns cursors into responses: waits for the memory of their sorts, measures them, and streams the results that are
/// large. Each method takes ownership of its cursor, and passes it on with the response or closes it. Thread-safe.
///
/// @param maxInlineBytes the size up to which a result is read at once
record CursorResponses(SortMemory sortMemory, BlockingExecutor executor, long maxInlineBytes) {

    /// Measures a range as part of a [BlockingExecutor.Scan], and returns the action that completes it.
    Runnable respondToRange(CallOrigin origin, RangeCursor cursor, Callback<RawRangeResponse> callback)
            throws IOException {
        return measure(origin, cursor, callback, () -> {
            var inlineKvs = cursor.allKvs();
            var part = cursor.parts().getFirst();
            callback.onSuccess(new RawRangeResponse(
                    cursor.revision(),
                    Objects.requireNonNullElse(inlineKvs, List.of()),
                    inlineKvs == null ? stream(origin, cursor) : null,
                    part.more(),
                    part.count()));
        });
    }

    /// Like [#respondToRange], for a read-only transaction.
    <M extends Message> Runnable respondToRead(
            CallOrigin origin, DeferredResponse deferred, Class<M> type, Callback<StreamedResponse<M>> callback)
            throws IOException {
        var cursor = deferred.cursor();
        return measure(origin, cursor, callback, () -> {
            var outline = deferred.outline(type);
            var inlineKvs = cursor.allKvs();
            callback.onSuccess(
                    inlineKvs == null
                            ? new StreamedResponse<>(outline, stream(origin, cursor))
                            : StreamedResponse.complete(outline.fill(inlineKvs)));
        });
    }

    /// Completes a write that has been applied, on a worker.
    <M extends Message> void respondToWrite(
            CallOrigin origin, DeferredResponse deferred, Class<M> type, Callback<StreamedResponse<M>> callback) {
        var writeCallback = new Callback<StreamedResponse<M>>() {
            @Override
            public void onSuccess(StreamedResponse<M> response) {
                callback.onSuccess(response);
            }

            @Override
            public void onError(Refusal refusal) {
                // A client may repeat a write after "too many requests".
                callback.onError(refusal == Refusal.TOO_MANY_REQUESTS ? Refusal.ANSWER_TOO_LARGE : refusal);
            }
        };
        executor.continueScan(
                origin,
                withErrorCleanup(deferred.cursor()::close, writeCallback),
                () -> respondToRead(origin, deferred, type, writeCallback));
    }

    private Runnable measure(CallOrigin origin, RangeCursor cursor, Callback<?> callback, Runnable nextStep)
            throws IOException {
        long sortBytes = cursor.preferredSortBytes();
        var immediateGrant = sortMemory.tryAcquire(sortBytes);
        if (immediateGrant != null) {
            cursor.measure(maxInlineBytes, immediateGrant.bytes(), immediateGrant.release(), sortMemory.spare());
            return nextStep;
        }
        var closeOnError = withErrorCleanup(cursor::close, callback);
        return () -> sortMemory.acquire(sortBytes, Callback.andThen(closeOnError, grant -> {
            executor.continueScan(origin, withErrorCleanup(grant.release(), closeOnError), () -> {
                cursor.measure(maxInlineBytes, grant.bytes(), grant.release(), sortMemory.spare());
                return nextStep;
            });
        }));
    }

    private StreamedRange stream(CallOrigin origin, RangeCursor cursor) {
        return new BackendRange(cursor, executor, origin);
    }

    /// Returns a callback that runs `cleanUp` before it passes on a refusal.
    static <T> Callback<T> withErrorCleanup(Runnable cleanUp, Callback<T> callback) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                callback.onSuccess(value);
            }

            @Override
            public void onError(Refusal refusal) {
                cleanUp.run();
                callback.onError(refusal);
            }
        };
    }
}
