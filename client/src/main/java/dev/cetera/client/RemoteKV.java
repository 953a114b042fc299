package dev.cetera.client;

import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The [AsyncKV] that sends each operation to a member.
record RemoteKV(CallInvoker calls) implements AsyncKV {
    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        return calls.call(KVGrpc.getRangeMethod(), Protos.range(get), RetryPolicy.ALWAYS, Protos::rangeResponse);
    }

    @Override
    public CompletableFuture<GetResponse> stream(Op.Get get, Consumer<List<KeyValue>> chunkConsumer) {
        var result = new ChainedFuture<GetResponse>();
        var streamCall = new RangeStreamCall(calls, Protos.range(get), chunkConsumer);
        result.then(streamCall.start(), result::succeed, failure -> {
            if (streamCall.isUnsupported()) {
                result.then(get(get), response -> result.succeed(RangeStreamCall.deliver(response, chunkConsumer)));
            } else {
                result.fail(failure);
            }
        });
        return result;
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        return calls.call(KVGrpc.getPutMethod(), Protos.put(put), RetryPolicy.IF_NOT_SENT, Protos::putResponse);
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        return calls.call(
                KVGrpc.getDeleteRangeMethod(), Protos.delete(delete), RetryPolicy.IF_NOT_SENT, Protos::deleteResponse);
    }

    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        var retryPolicy = Protos.isReadOnly(txn) ? RetryPolicy.ALWAYS : RetryPolicy.IF_NOT_SENT;
        return calls.call(KVGrpc.getTxnMethod(), Protos.txn(txn), retryPolicy, Protos::txnResponse);
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
        var request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(option.waits() == CompactOption.Waits.UNTIL_REMOVED)
                .build();
        return calls.call(
                KVGrpc.getCompactMethod(),
                request,
                RetryPolicy.IF_NOT_SENT,
                response -> new CompactResponse(Protos.header(response.getHeader())));
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new RemoteKV(calls.within(timeout));
    }
}
