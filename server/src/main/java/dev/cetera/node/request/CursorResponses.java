package dev.cetera.node.request;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.node.BlockingExecutor;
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
/// @param listedBytes the size up to which a result is read at once
record CursorResponses(SortMemory sortMemory, BlockingExecutor work, TimeSource time, long listedBytes) {
    /// Completes a range on this thread, or on a worker if it has to wait.
    void range(RangeCursor cursor, Callback<RawRangeResponse> callback) throws IOException {
        measure(cursor, callback, () -> {
            var whole = cursor.whole();
            var part = cursor.parts().getFirst();
            callback.done(new RawRangeResponse(
                    cursor.revision(),
                    Objects.requireNonNullElse(whole, List.of()),
                    whole == null ? stream(cursor) : null,
                    part.more(),
                    part.count()));
        });
    }

    /// Completes a read-only transaction on this thread, or on a worker if it has to wait.
    <M extends Message> void read(DeferredResponse deferred, Class<M> type, Callback<StreamedResponse<M>> callback)
            throws IOException {
        var cursor = deferred.cursor();
        measure(cursor, callback, () -> {
            var outline = deferred.outline(type);
            var whole = cursor.whole();
            callback.done(
                    whole == null
                            ? new StreamedResponse<>(outline, stream(cursor))
                            : StreamedResponse.complete(outline.fill(whole)));
        });
    }

    /// Completes a write that has been applied, on a worker.
    <M extends Message> void write(DeferredResponse deferred, Class<M> type, Callback<StreamedResponse<M>> callback) {
        var applied = new Callback<StreamedResponse<M>>() {
            @Override
            public void done(StreamedResponse<M> response) {
                callback.done(response);
            }

            @Override
            public void refused(Refusal why) {
                // A client may repeat a write after "too many requests".
                callback.refused(why == Refusal.TOO_MANY_REQUESTS ? Refusal.ANSWER_TOO_LARGE : why);
            }
        };
        work.later(onFailure(deferred.cursor()::close, applied), () -> read(deferred, type, applied));
    }

    private void measure(RangeCursor cursor, Callback<?> callback, Runnable then) throws IOException {
        long wanted = cursor.wantedSortBytes();
        var immediate = sortMemory.tryAcquire(wanted);
        if (immediate != null) {
            cursor.measure(listedBytes, immediate.bytes(), immediate.release());
            then.run();
            return;
        }
        var closing = onFailure(cursor::close, callback);
        sortMemory.acquire(wanted, Callback.onTheWayTo(closing, grant -> {
            work.later(onFailure(grant.release(), closing), () -> {
                cursor.measure(listedBytes, grant.bytes(), grant.release());
                then.run();
            });
        }));
    }

    private StreamedRange stream(RangeCursor cursor) {
        return new DeadlineRange(new BackendRange(cursor, work), time, time.nanos());
    }

    /// Returns a callback that runs `cleanUp` before it passes on a refusal.
    static <T> Callback<T> onFailure(Runnable cleanUp, Callback<T> callback) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                callback.done(value);
            }

            @Override
            public void refused(Refusal why) {
                cleanUp.run();
                callback.refused(why);
            }
        };
    }
}
