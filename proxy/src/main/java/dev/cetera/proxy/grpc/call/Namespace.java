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
        for (int i = bytes.length - 1; i >= 0; i--) {
            if (++bytes[i] != 0) {
                return ByteString.copyFrom(bytes, 0, i + 1);
            }
        }
        return UNBOUNDED;
    }

    /// Maps a range end into the namespace.
    public ByteString mapRangeEnd(ByteString end) {
        return end.isEmpty() ? end : end.equals(UNBOUNDED) ? prefixEnd(prefix) : prefix.concat(end);
    }

    /// Prefixes a key. An empty single key stays empty, so that the member rejects it.
    private ByteString mapKey(ByteString key, ByteString end) {
        return key.isEmpty() && end.isEmpty() ? key : prefix.concat(key);
    }

    public RangeRequest addPrefix(RangeRequest request) {
        return request.toBuilder()
                .setKey(mapKey(request.getKey(), request.getRangeEnd()))
                .setRangeEnd(mapRangeEnd(request.getRangeEnd()))
                .build();
    }

    public PutRequest addPrefix(PutRequest request) {
        return request.toBuilder()
                .setKey(mapKey(request.getKey(), ByteString.EMPTY))
                .build();
    }

    public DeleteRangeRequest addPrefix(DeleteRangeRequest request) {
        return request.toBuilder()
                .setKey(mapKey(request.getKey(), request.getRangeEnd()))
                .setRangeEnd(mapRangeEnd(request.getRangeEnd()))
                .build();
    }

    public TxnRequest addPrefix(TxnRequest request) {
        var txn = request.toBuilder();
        for (var compare : txn.getCompareBuilderList()) {
            compare.setKey(mapKey(compare.getKey(), compare.getRangeEnd()))
                    .setRangeEnd(mapRangeEnd(compare.getRangeEnd()));
        }
        txn.getSuccessBuilderList().forEach(this::addPrefixTo);
        txn.getFailureBuilderList().forEach(this::addPrefixTo);
        return txn.build();
    }

    private void addPrefixTo(RequestOp.Builder op) {
        switch (op.getRequestCase()) {
            case REQUEST_RANGE -> op.setRequestRange(addPrefix(op.getRequestRange()));
            case REQUEST_PUT -> op.setRequestPut(addPrefix(op.getRequestPut()));
            case REQUEST_DELETE_RANGE -> op.setRequestDeleteRange(addPrefix(op.getRequestDeleteRange()));
            case REQUEST_TXN -> op.setRequestTxn(addPrefix(op.getRequestTxn()));
            case REQUEST_NOT_SET -> {}
        }
    }

    public RangeResponse removePrefix(RangeResponse response) {
        var builder = response.toBuilder();
        builder.getKvsBuilderList().forEach(this::removePrefixFrom);
        return builder.build();
    }

    public RangeStreamResponse removePrefix(RangeStreamResponse response) {
        return response.toBuilder()
                .setRangeResponse(removePrefix(response.getRangeResponse()))
                .build();
    }

    public PutResponse removePrefix(PutResponse response) {
        var builder = response.toBuilder();
        if (builder.hasPrevKv()) {
            removePrefixFrom(builder.getPrevKvBuilder());
        }
        return builder.build();
    }

    public DeleteRangeResponse removePrefix(DeleteRangeResponse response) {
        var builder = response.toBuilder();
        builder.getPrevKvsBuilderList().forEach(this::removePrefixFrom);
        return builder.build();
    }

    public TxnResponse removePrefix(TxnResponse response) {
        var builder = response.toBuilder();
        builder.getResponsesBuilderList().forEach(this::removePrefixFrom);
        return builder.build();
    }

    /// Removes the prefix from the lease's keys and drops those outside the namespace.
    public LeaseTimeToLiveResponse removePrefix(LeaseTimeToLiveResponse response) {
        var keys = response.getKeysList().stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> key.substring(prefix.size()))
                .toList();
        return response.toBuilder().clearKeys().addAllKeys(keys).build();
    }

    public Event removePrefix(Event event) {
        if (isEmpty()) {
            return event;
        }
        var builder = event.toBuilder();
        removePrefixFrom(builder.getKvBuilder());
        if (builder.hasPrevKv()) {
            removePrefixFrom(builder.getPrevKvBuilder());
        }
        return builder.build();
    }

    private void removePrefixFrom(ResponseOp.Builder op) {
        switch (op.getResponseCase()) {
            case RESPONSE_RANGE -> op.setResponseRange(removePrefix(op.getResponseRange()));
            case RESPONSE_PUT -> op.setResponsePut(removePrefix(op.getResponsePut()));
            case RESPONSE_DELETE_RANGE -> op.setResponseDeleteRange(removePrefix(op.getResponseDeleteRange()));
            case RESPONSE_TXN -> op.setResponseTxn(removePrefix(op.getResponseTxn()));
            case RESPONSE_NOT_SET -> {}
        }
    }

    private void removePrefixFrom(KeyValue.Builder kv) {
        kv.setKey(kv.getKey().substring(prefix.size()));
    }
}
