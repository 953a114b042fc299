package dev.cetera.http.json;

import dev.cetera.heap.HeapSize;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.rpc.CallKind;
import dev.cetera.rpc.CallMemory;
import dev.cetera.rpc.MethodTraits;
import io.grpc.CallOptions;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/// The reservations of one gateway call, which come from the same budgets as those of gRPC calls. Confined to the event
/// loop.
final class GatewayMemory {
    /// The number of bytes that a streaming call may buffer without a reservation, so that lease renewals are never
    /// refused.
    private static final long FREE_STREAM_BYTES = 2 << 10;

    private final CallKind kind;
    private final MemoryBudget budget;
    private final MemoryBudget waiting;
    private final MemoryBudget.Account requests;
    private final MemoryBudget.Account streams;

    /// Covers the call itself, and its request if it has a single one.
    private final Reservation callReservation;

    /// Covers the buffered JSON; the same as `callReservation` unless the call is streaming.
    private final Reservation messages;

    private long baseBytes;

    /// Covers a short call and one read of its socket while it waits for its turn; otherwise null.
    private @Nullable Reservation waitingReservation;

    /// Opens the reservations of a call.
    ///
    /// @param onEviction see [MemoryBudget.Account#reserve]
    GatewayMemory(ClientMemory memory, Route<?> route, Runnable onEviction) {
        kind = MethodTraits.of(route.method()).kind();
        budget = kind == CallKind.SHORT ? memory.requests() : memory.streams();
        waiting = memory.waiting();
        requests = memory.requests().open();
        streams = memory.streams().open();
        callReservation = (kind == CallKind.SHORT ? requests : streams).reserve(onEviction);
        messages = kind == CallKind.STREAMING ? requests.reserve(onEviction) : callReservation;
    }

    /// Accounts for the call and for a body of the announced length. Returns false if the call must be refused.
    ///
    /// @param listener called on `loop` if the call [waits][#isWaiting]; null if the caller cannot wait
    boolean open(
            HttpHeaders headers,
            long contentLength,
            ScheduledExecutorService loop,
            Reservation.@Nullable WaitListener listener) {
        baseBytes = kind == CallKind.SHORT ? ClientMemory.CALL_BYTES : ClientMemory.STREAM_BYTES;
        for (var header : headers) {
            baseBytes += ClientMemory.HEADER_BYTES
                    + header.getKey().length()
                    + header.getValue().length();
        }
        if (kind == CallKind.STREAMING) {
            return callReservation.pin() && callReservation.growTo(baseBytes);
        }
        // The buffer grows by doubling.
        long buffer = 2 * Long.highestOneBit(Math.min(contentLength, Integer.MAX_VALUE));
        long needed = baseBytes + budget.advance(HeapSize.ofArray(buffer));
        if (kind != CallKind.SHORT || listener == null) {
            return callReservation.growTo(needed);
        }
        if (callReservation.admit(needed)) {
            return true;
        }
        Reservation held;
        try (var account = waiting.open()) {
            held = account.reserve(() -> {});
        }
        if (!held.pin() || !held.growTo(baseBytes + Math.min(buffer, ClientMemory.WINDOW_BYTES))) {
            return callReservation.growTo(needed); // it cannot wait, so stalled calls give way at once
        }
        waitingReservation = held;
        callReservation.await(needed, loop, admitted -> {
            waitingReservation = null;
            held.release();
            listener.done(admitted);
        });
        return true;
    }

    /// Returns whether the call waits for its turn, so that its body must not be read yet.
    boolean isWaiting() {
        return waitingReservation != null;
    }

    void received(int bytes) {
        messages.received(bytes);
    }

    /// Accounts for the bytes that are buffered now. Returns false if the call must be refused.
    boolean hold(long bytes) {
        if (kind != CallKind.STREAMING) {
            return callReservation.growTo(baseBytes + HeapSize.ofArray(bytes));
        }
        long needed = Math.max(0, HeapSize.ofArray(bytes) - FREE_STREAM_BYTES);
        messages.shrinkTo(needed);
        return messages.growTo(needed);
    }

    /// Replaces the JSON of a single request by the parsed message. Returns false if the call was evicted.
    boolean complete(int messageBytes) {
        callReservation.shrinkTo(baseBytes + HeapSize.ofArray(messageBytes));
        return callReservation.pin();
    }

    CallOptions options() {
        return kind == CallKind.STREAMING
                ? CallOptions.DEFAULT
                : CallOptions.DEFAULT.withOption(CallMemory.OPTION, callReservation);
    }

    /// Releases all reservations. Idempotent.
    void close() {
        callReservation.close();
        messages.close();
        requests.close();
        streams.close();
    }
}
