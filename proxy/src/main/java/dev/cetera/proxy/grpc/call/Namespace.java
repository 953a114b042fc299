package dev.cetera.proxy.grpc.call;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RangeStreamResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;

/// Adds the prefix of `--namespace` to the keys of requests, and removes it from those of responses. An empty prefix
/// changes nothing. Immutable.
public record Namespace(ByteString prefix) {
    /// The range end that means "no upper bound".
    public static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

    public boolean isEmpty() {
        return prefix.isEmpty();
    }

    /// Returns the end of the range of all keys that start with `prefix`.
    public static ByteString prefixEnd(ByteString prefix) {
        var bytes = prefix.toByteArray();
        for (int last = bytes.length - 1; last >= 0; last--) {
            if (++bytes[last] != 0) {
                return ByteString.copyFrom(bytes, 0, last + 1);
            }
        }
        return UNBOUNDED;
    }

    /// Maps a range end into the namespace.
    public ByteString end(ByteString end) {
        return end.isEmpty() ? end : end.equals(UNBOUNDED) ? prefixEnd(prefix) : prefix.concat(end);
    }

    /// Prefixes a key. An empty single key stays empty, so that the member rejects it.
    private ByteString key(ByteString key, ByteString end) {
        return key.isEmpty() && end.isEmpty() ? key : prefix.concat(key);
    }

    public RangeRequest add(RangeRequest request) {
        return request.toBuilder()
                .setKey(key(request.getKey(), request.getRangeEnd()))
                .setRangeEnd(end(request.getRangeEnd()))
                .build();
    }

    public PutRequest add(PutRequest request) {
        return request.toBuilder()
                .setKey(key(request.getKey(), ByteString.EMPTY))
                .build();
    }

    public DeleteRangeRequest add(DeleteRangeRequest request) {
        return request.toBuilder()
                .setKey(key(request.getKey(), request.getRangeEnd()))
                .setRangeEnd(end(request.getRangeEnd()))
                .build();
    }

    public TxnRequest add(TxnRequest request) {
        var txn = request.toBuilder();
        for (var compare : txn.getCompareBuilderList()) {
            compare.setKey(key(compare.getKey(), compare.getRangeEnd())).setRangeEnd(end(compare.getRangeEnd()));
        }
        txn.getSuccessBuilderList().forEach(this::addTo);
        txn.getFailureBuilderList().forEach(this::addTo);
        return txn.build();
    }

    private void addTo(RequestOp.Builder op) {
        switch (op.getRequestCase()) {
            case REQUEST_RANGE -> op.setRequestRange(add(op.getRequestRange()));
            case REQUEST_PUT -> op.setRequestPut(add(op.getRequestPut()));
            case REQUEST_DELETE_RANGE -> op.setRequestDeleteRange(add(op.getRequestDeleteRange()));
            case REQUEST_TXN -> op.setRequestTxn(add(op.getRequestTxn()));
            case REQUEST_NOT_SET -> {}
        }
    }

    public RangeResponse remove(RangeResponse response) {
        var builder = response.toBuilder();
        builder.getKvsBuilderList().forEach(this::removeFrom);
        return builder.build();
    }

    public RangeStreamResponse remove(RangeStreamResponse response) {
        return response.toBuilder()
                .setRangeResponse(remove(response.getRangeResponse()))
                .build();
    }

    public PutResponse remove(PutResponse response) {
        var builder = response.toBuilder();
        if (builder.hasPrevKv()) {
            removeFrom(builder.getPrevKvBuilder());
        }
        return builder.build();
    }

    public DeleteRangeResponse remove(DeleteRangeResponse response) {
        var builder = response.toBuilder();
        builder.getPrevKvsBuilderList().forEach(this::removeFrom);
        return builder.build();
    }

    public TxnResponse remove(TxnResponse response) {
        var builder = response.toBuilder();
        builder.getResponsesBuilderList().forEach(this::removeFrom);
        return builder.build();
    }

    /// Removes the prefix from the lease's keys and drops those outside the namespace.
    public LeaseTimeToLiveResponse remove(LeaseTimeToLiveResponse response) {
        var keys = response.getKeysList().stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> key.substring(prefix.size()))
                .toList();
        return response.toBuilder().clearKeys().addAllKeys(keys).build();
    }

    public Event remove(Event event) {
        if (isEmpty()) {
            return event;
        }
        var builder = event.toBuilder();
        removeFrom(builder.getKvBuilder());
        if (builder.hasPrevKv()) {
            removeFrom(builder.getPrevKvBuilder());
        }
        return builder.build();
    }

    private void removeFrom(ResponseOp.Builder op) {
        switch (op.getResponseCase()) {
            case RESPONSE_RANGE -> op.setResponseRange(remove(op.getResponseRange()));
            case RESPONSE_PUT -> op.setResponsePut(remove(op.getResponsePut()));
            case RESPONSE_DELETE_RANGE -> op.setResponseDeleteRange(remove(op.getResponseDeleteRange()));
            case RESPONSE_TXN -> op.setResponseTxn(remove(op.getResponseTxn()));
            case RESPONSE_NOT_SET -> {}
        }
    }

    private void removeFrom(KeyValue.Builder kv) {
        kv.setKey(kv.getKey().substring(prefix.size()));
    }
}
