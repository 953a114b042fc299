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
    private final MemoryBudget waitingBudget;
    private final MemoryBudget.Account requestAccount;
    private final MemoryBudget.Account streamAccount;

    /// Covers the call itself, and its request if it has a single one.
    private final Reservation callReservation;

    /// Covers the buffered JSON; the same as `callReservation` unless the call is streaming.
    private final Reservation messageReservation;

    private long baseBytes;

    /// Covers a short call and one read of its socket while it waits for its turn; otherwise null.
    private @Nullable Reservation waitingReservation;

    /// Opens the reservations of a call.
    ///
    /// @param onEviction see [MemoryBudget.Account#reserve]
    GatewayMemory(ClientMemory memory, Route<?> route, Runnable onEviction) {
        kind = MethodTraits.of(route.method()).kind();
        budget = kind == CallKind.SHORT ? memory.requests() : memory.streams();
        waitingBudget = memory.waiting();
        requestAccount = memory.requests().open();
        streamAccount = memory.streams().open();
        callReservation = (kind == CallKind.SHORT ? requestAccount : streamAccount).reserve(onEviction);
        messageReservation = kind == CallKind.STREAMING ? requestAccount.reserve(onEviction) : callReservation;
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
        long bufferBytes = 2 * Long.highestOneBit(Math.min(contentLength, Integer.MAX_VALUE));
        long neededBytes = baseBytes + budget.upfrontBytes(HeapSize.ofArray(bufferBytes));
        if (kind != CallKind.SHORT || listener == null) {
            return callReservation.growTo(neededBytes);
        }
        if (callReservation.admit(neededBytes)) {
            return true;
        }
        Reservation reservation;
        try (var account = waitingBudget.open()) {
            reservation = account.reserve(() -> {});
        }
        if (!reservation.pin() || !reservation.growTo(baseBytes + Math.min(bufferBytes, ClientMemory.WINDOW_BYTES))) {
            return callReservation.growTo(neededBytes); // it cannot wait, so stalled calls give way at once
        }
        waitingReservation = reservation;
        callReservation.await(neededBytes, loop, admitted -> {
            waitingReservation = null;
            reservation.release();
            listener.onWaitEnded(admitted);
        });
        return true;
    }

    /// Returns whether the call waits for its turn, so that its body must not be read yet.
    boolean isWaiting() {
        return waitingReservation != null;
    }

    void received(int bytes) {
        messageReservation.onBytesReceived(bytes);
    }

    /// Accounts for the bytes that are buffered now. Returns false if the call must be refused.
    boolean reserveBuffered(long bytes) {
        if (kind != CallKind.STREAMING) {
            return callReservation.growTo(baseBytes + HeapSize.ofArray(bytes));
        }
        long neededBytes = Math.max(0, HeapSize.ofArray(bytes) - FREE_STREAM_BYTES);
        messageReservation.shrinkTo(neededBytes);
        return messageReservation.growTo(neededBytes);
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
        messageReservation.close();
        requestAccount.close();
        streamAccount.close();
    }
}
