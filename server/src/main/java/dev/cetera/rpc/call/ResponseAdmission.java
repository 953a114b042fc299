package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.node.StreamedResponse;
import dev.cetera.rpc.CallMemory;
import dev.cetera.rpc.ChunkedResponseSink;
import io.grpc.ServerCall;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes a large response wait for its [SendPermit]. The size is known only with the result, so a read that must wait
/// drops its result and runs again: meanwhile it holds neither key-values nor backend pages. A write runs only once.
/// Its response waits if it is streamed, and is sent at once if it is already in memory.
///
/// Thread-safe; the results of the operation arrive one at a time.
final class ResponseAdmission<T> implements Callback<T> {
    /// The estimated heap of a parsed request, per encoded byte.
    private static final int PARSED_FACTOR = 8;

    private final ServerCall<?, ?> call;
    private final CallMemory memory;
    private final Message request;
    private final Consumer<Callback<T>> operation;
    private final Callback<T> callback;
    private final Consumer<SendPermit> releaseWithCall;

    /// Null until a result is large.
    private @Nullable SendPermit permit;

    /// @param releaseWithCall has a permit released at the end of the call
    ResponseAdmission(
            ServerCall<?, ?> call,
            CallMemory memory,
            Message request,
            Consumer<Callback<T>> operation,
            Callback<T> callback,
            Consumer<SendPermit> releaseWithCall) {
        this.call = call;
        this.memory = memory;
        this.request = request;
        this.operation = operation;
        this.callback = callback;
        this.releaseWithCall = releaseWithCall;
    }

    @Override
    public void onSuccess(T value) {
        var stream = streamOf(value);
        long size = stream == null ? ClientRequest.encodedSize(value) : Long.MAX_VALUE;
        var account = size > UnsentBudget.SMALL_BYTES && permit == null && (stream != null || isRead(request))
                ? call.getAttributes().get(ChunkedResponseSink.UNSENT)
                : null;
        if (account == null || admit(account, value, stream, size)) {
            send(value);
        }
    }

    private void send(T value) {
        callback.onSuccess(value);
        if (permit != null) {
            permit.release(); // the connection now counts the response itself
        }
    }

    /// Returns whether the result may be sent now. If not, the call continues when its wait has ended.
    private boolean admit(UnsentAccount account, T value, @Nullable StreamedRange stream, long size) {
        var newPermit = new SendPermit(account, stream == null ? SendPermit.Kind.MESSAGE : SendPermit.Kind.STREAM);
        permit = newPermit;
        releaseWithCall.accept(newPermit);
        long turnBytes = stream == null ? size : UnsentAccount.STREAMING_BYTES + 2L * stream.maxKvBytes();
        long heapBytes = ClientMemory.STREAM_BYTES + (long) PARSED_FACTOR * request.getSerializedSize();
        memory.release(); // waiting calls must not fill the budget that small requests need
        if (stream != null && !isRead(request)) {
            long inlineBytes = ClientRequest.encodedSize(value) - stream.bytes();
            return newPermit.acquire(turnBytes, heapBytes + inlineBytes, admitted -> {
                if (admitted) {
                    send(value);
                } else {
                    stream.close();
                    callback.onError(Refusal.ANSWER_TOO_LARGE); // a client may repeat after "too many requests"
                }
            });
        }
        boolean acquired = newPermit.acquire(turnBytes, heapBytes, admitted -> {
            if (admitted) {
                operation.accept(this);
            } else {
                callback.onError(Refusal.TOO_MANY_REQUESTS);
            }
        });
        if (!acquired && stream != null) {
            stream.close();
        }
        return acquired;
    }

    @Override
    public void onError(Refusal error) {
        if (permit != null) {
            permit.close();
        }
        callback.onError(error);
    }

    static @Nullable StreamedRange streamOf(Object value) {
        if (value instanceof RangeEncoder range) {
            return range.unreadRange();
        }
        return value instanceof StreamedResponse<?> response ? response.stream() : null;
    }

    private static boolean isRead(Message request) {
        return switch (request) {
            case RangeRequest _, LeaseLeasesRequest _, LeaseTimeToLiveRequest _ -> true;
            case TxnRequest txn ->
                txn.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
                        && txn.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
            default -> false;
        };
    }
}
