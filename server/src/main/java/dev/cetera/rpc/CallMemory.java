package dev.cetera.rpc;

import dev.cetera.heap.HeapSize;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.Reservation;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// A service's view of the [Reservation] for a call with a single request. Calls that the member makes itself have
/// none and are never refused. Thread-safe.
public final class CallMemory {
    /// Passes a reservation to a call on an [InProcessChannel].
    public static final CallOptions.Key<Reservation> OPTION = CallOptions.Key.create("cetera-reservation");

    static final Attributes.Key<Reservation> ATTRIBUTE = Attributes.Key.create("cetera-reservation");

    private final @Nullable Reservation reservation;

    private CallMemory(@Nullable Reservation reservation) {
        this.reservation = reservation;
    }

    /// Returns the view for a call. Must be called while the call is starting.
    public static CallMemory of(ServerCall<?, ?> call) {
        return new CallMemory(
                ChunkedResponseSink.of(call) instanceof DirectConnection connection
                        ? connection.reservation(ChunkedResponseSink.streamId(call))
                        : call.getAttributes().get(ATTRIBUTE));
    }

    /// Accounts for the decoded request, which is larger than the bytes received if it was compressed. Returns false
    /// if the call must be refused.
    public boolean admit(long requestBytes) {
        return reservation == null || reservation.growTo(ClientMemory.CALL_BYTES + HeapSize.ofArray(requestBytes));
    }

    /// See [Reservation#pin].
    public boolean pin() {
        return reservation == null || reservation.pin();
    }

    /// See [Reservation#detach].
    public boolean detach() {
        return reservation == null || reservation.detach();
    }

    /// See [Reservation#release].
    public void release() {
        if (reservation != null) {
            reservation.release();
        }
    }
}
