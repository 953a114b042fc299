package dev.cetera.apply;

import com.google.protobuf.Message;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.RangeSpec;
import dev.cetera.mvcc.Store;
import dev.cetera.mvcc.View;
import dev.cetera.mvcc.WriteTxn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The reads that one response needs and the state change does not: ranges and previous key-values. Small ones are done
/// at once, large ones are deferred, and none is done for a response that no client waits for. Confined to one thread.
final class ResponseReads {
    private static final RangeBatch.Result EMPTY_RESULT = new RangeBatch.Result(List.of(), false, 0, 0, false);

    /// Null if no client waits.
    private final @Nullable RangeBatch batch;

    private final List<Integer> deferredOperations = new ArrayList<>();

    /// The number of the current operation; see [ResponseOutline].
    private int operation = -1;

    /// @param immediateBytes the total size of the key-values that are read at once
    ResponseReads(Store store, boolean isAwaited, long immediateBytes) {
        this.batch = isAwaited ? new RangeBatch(store, immediateBytes) : null;
    }

    /// Starts the next range, put or delete, which may do one read.
    void beginOperation() {
        operation++;
    }

    /// Reads in a write transaction, which has validated the revision.
    RangeBatch.Result read(WriteTxn txn, RangeSpec spec) throws IOException {
        return switch (batch == null ? new Outcome.Success<>(EMPTY_RESULT) : trackDeferred(batch.read(txn, spec))) {
            case Outcome.Success<RangeBatch.Result>(var result) -> result;
            case Outcome.Refused<RangeBatch.Result>(var reason) ->
                throw new IllegalStateException("a range failed after validation: " + reason);
        };
    }

    Outcome<RangeBatch.Result> read(View view, RangeSpec spec) throws IOException {
        return batch == null ? new Outcome.Success<>(EMPTY_RESULT) : trackDeferred(batch.read(view, spec));
    }

    private Outcome<RangeBatch.Result> trackDeferred(Outcome<RangeBatch.Result> outcome) {
        if (outcome instanceof Outcome.Success<RangeBatch.Result>(var result) && result.deferred()) {
            deferredOperations.add(operation);
        }
        return outcome;
    }

    /// Returns the outcome as it is if no read was deferred, and otherwise with a [DeferredResponse].
    ///
    /// @param view the view that was read, or the first one that has the changes of the transaction
    Outcome<Object> finish(Outcome<? extends Message> outcome, View view) throws IOException {
        return switch (outcome) {
            case Outcome.Refused<? extends Message>(var reason) -> new Outcome.Refused<>(reason);
            case Outcome.Success<? extends Message>(var response) ->
                batch == null || deferredOperations.isEmpty()
                        ? new Outcome.Success<>(response)
                        : defer(response, batch.openDeferred(view));
        };
    }

    private Outcome<Object> defer(Message response, Outcome<RangeCursor> cursorOutcome) {
        return switch (cursorOutcome) {
            case Outcome.Refused<RangeCursor>(var reason) -> new Outcome.Refused<>(reason);
            case Outcome.Success<RangeCursor>(var cursor) ->
                new Outcome.Success<>(new DeferredResponse(response, deferredOperations, cursor));
        };
    }
}
