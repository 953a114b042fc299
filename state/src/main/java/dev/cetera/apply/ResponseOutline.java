package dev.cetera.apply;

import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/// The response to a range, a delete or a transaction, without some of its key-values; or a lease's TTL without its
/// keys. Immutable.
///
/// The ranges, puts and deletes of a request, at any depth, are its *operations*, numbered from 0 in execution order.
///
/// @param gaps in the order of their operations
public record ResponseOutline<M extends Message>(M message, List<Gap> gaps) {
    /// The key-values that the response of one operation lacks: at least one.
    ///
    /// @param bytes the sum of their [KeyValue#repeatedFieldBytes]
    public record Gap(int operation, long count, long bytes) {}

    /// Returns the outline of a response that lacks nothing.
    public static <M extends Message> ResponseOutline<M> complete(M message) {
        return new ResponseOutline<>(message, List.of());
    }

    /// Returns the complete response.
    ///
    /// @param kvs the key-values of all gaps, in order
    @SuppressWarnings("unchecked") // the message keeps its type
    public M fill(List<KeyValue> kvs) {
        if (message instanceof LeaseTimeToLiveResponse lease) {
            var keys = kvs.stream().map(key -> UnsafeByteOperations.unsafeWrap(key.encoded()));
            return (M) lease.toBuilder().addAllKeys(keys.toList()).build();
        }
        var edits = new HashMap<Integer, UnaryOperator<Message>>();
        int start = 0;
        for (var gap : gaps) {
            var missingKvs = kvs.subList(start, start + (int) gap.count).stream()
                    .map(ResponseOutline::message)
                    .toList();
            start += missingKvs.size();
            edits.put(gap.operation, response -> switch (response) {
                case RangeResponse range ->
                    range.toBuilder().addAllKvs(missingKvs).build();
                case DeleteRangeResponse delete ->
                    delete.toBuilder().addAllPrevKvs(missingKvs).build();
                case PutResponse put ->
                    put.toBuilder().setPrevKv(missingKvs.getFirst()).build();
                default -> throw new IllegalArgumentException("not the response of an operation");
            });
        }
        return edit(message, edits);
    }

    /// Returns a response in which those of some operations are replaced.
    @SuppressWarnings("unchecked") // an edit keeps the type of a message
    static <M extends Message> M edit(M message, Map<Integer, UnaryOperator<Message>> edits) {
        return edits.isEmpty() ? message : (M) new Editor(edits).edit(message);
    }

    /// Visits the operations of a response in order.
    private static final class Editor {
        private final Map<Integer, UnaryOperator<Message>> edits;
        private int operation;

        Editor(Map<Integer, UnaryOperator<Message>> edits) {
            this.edits = edits;
        }

        Message edit(Message response) {
            if (!(response instanceof TxnResponse txn)) {
                return edits.getOrDefault(operation++, UnaryOperator.identity()).apply(response);
            }
            var edited = txn.toBuilder().clearResponses();
            for (var op : txn.getResponsesList()) {
                var field = ResponseOp.getDescriptor()
                        .findFieldByNumber(op.getResponseCase().getNumber());
                edited.addResponses(
                        field == null
                                ? op
                                : op.toBuilder()
                                        .setField(field, edit((Message) op.getField(field)))
                                        .build());
            }
            return edited.build();
        }
    }

    /// Converts a key-value to its protobuf message, aliasing its immutable bytes.
    static dev.cetera.api.mvccpb.KeyValue message(KeyValue kv) {
        try {
            var in = UnsafeByteOperations.unsafeWrap(kv.encoded()).newCodedInput();
            in.enableAliasing(true);
            return dev.cetera.api.mvccpb.KeyValue.parseFrom(in);
        } catch (IOException e) {
            throw new IllegalStateException("cannot decode a stored key-value", e);
        }
    }
}
