package dev.cetera.rpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.ResponseOutline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/// The encoding of a [ResponseOutline]: the bytes around its gaps, with the lengths that nested messages have once the
/// gaps are filled. Immutable.
///
/// @param size the size of the complete message
record ResponseLayout(List<Section> sections, long size) {
    /// Encoded fields, followed by key-values.
    ///
    /// @param field the field number of the key-values
    /// @param keyValueCount the number of key-values; may be 0
    record Section(ByteString fields, int field, long keyValueCount) {}

    static ResponseLayout of(ResponseOutline<?> outline) {
        return new Builder(outline.gaps()).layout(outline.message());
    }

    private static ResponseLayout of(ByteString fields) {
        return new ResponseLayout(List.of(new Section(fields, 0, 0)), fields.size());
    }

    private static ResponseLayout join(List<ResponseLayout> parts) {
        var sections = new ArrayList<Section>();
        long size = 0;
        for (var part : parts) {
            sections.addAll(part.sections);
            size += part.size;
        }
        return new ResponseLayout(sections, size);
    }

    /// Returns this message as a field of another.
    private ResponseLayout asField(int field) {
        var start = new byte[CodedOutputStream.computeTagSize(field) + CodedOutputStream.computeUInt64SizeNoTag(size)];
        var coded = CodedOutputStream.newInstance(start);
        try {
            coded.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            coded.writeUInt64NoTag(size);
        } catch (IOException e) {
            throw new UncheckedIOException("a field's start exceeds its computed size", e);
        }
        return join(List.of(of(UnsafeByteOperations.unsafeWrap(start)), this));
    }

    /// Visits the operations of a response in order.
    private static final class Builder {
        private final Queue<ResponseOutline.Gap> gaps;
        private int operationIndex;

        Builder(List<ResponseOutline.Gap> gaps) {
            this.gaps = new ArrayDeque<>(gaps);
        }

        ResponseLayout layout(Message response) {
            if (response instanceof TxnResponse txn) {
                return txn(txn);
            }
            int current = operationIndex++;
            return !gaps.isEmpty() && gaps.element().operation() == current
                    ? layoutAroundGap(gaps.remove(), response)
                    : of(response.toByteString());
        }

        private ResponseLayout txn(TxnResponse txn) {
            var parts = new ArrayList<ResponseLayout>();
            parts.add(of(txn.toBuilder().clearResponses().build().toByteString()));
            for (var op : txn.getResponsesList()) {
                var field = ResponseOp.getDescriptor()
                        .findFieldByNumber(op.getResponseCase().getNumber());
                var content = field == null
                        ? of(ByteString.EMPTY)
                        : layout((Message) op.getField(field)).asField(field.getNumber());
                parts.add(content.asField(TxnResponse.RESPONSES_FIELD_NUMBER));
            }
            return join(parts);
        }

        /// Fields stay in the order of their numbers, which the gateway relies on.
        private static ResponseLayout layoutAroundGap(ResponseOutline.Gap gap, Message response) {
            int field = switch (response) {
                case RangeResponse _ -> RangeResponse.KVS_FIELD_NUMBER;
                case DeleteRangeResponse _ -> DeleteRangeResponse.PREV_KVS_FIELD_NUMBER;
                case PutResponse _ -> PutResponse.PREV_KV_FIELD_NUMBER;
                case LeaseTimeToLiveResponse _ -> LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER;
                default -> throw new IllegalArgumentException("not the response of an operation");
            };
            var encoded = response.toByteString();
            int split = response instanceof RangeResponse range
                    ? range.toBuilder().clearMore().clearCount().build().getSerializedSize()
                    : encoded.size();
            var start = new Section(encoded.substring(0, split), field, gap.count());
            return join(List.of(new ResponseLayout(List.of(start), split + gap.bytes()), of(encoded.substring(split))));
        }
    }
}
