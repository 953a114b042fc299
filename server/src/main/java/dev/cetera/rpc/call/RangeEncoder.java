package dev.cetera.rpc.call;

import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.apply.ResponseOutline;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes a `RangeResponse` without building the message: the header, the stored key-values, `more` and `count` are
/// written in order directly into the transport's buffers. Immutable, except for the data that it reads incrementally.
public record RangeEncoder(ResponseHeader header, RawRangeResponse response) {
    private static final int HEADER_TAG = 1 << 3 | 2;
    private static final int KV_TAG = 2 << 3 | 2;

    public static final MethodDescriptor.Marshaller<RangeEncoder> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(RangeEncoder value) {
            return new Encoded(value);
        }

        @Override
        public RangeEncoder parse(InputStream stream) {
            throw new IllegalStateException("the server does not parse range responses");
        }
    };

    /// Returns the part of the range that has yet to be read, or null if it is all in memory.
    public @Nullable StreamedRange unreadRange() {
        return response.stream();
    }

    /// Returns this response with the given key-values, once the whole range has been read.
    RangeEncoder withKeyValues(List<KeyValue> kvs) {
        return new RangeEncoder(
                header, new RawRangeResponse(response.revision(), kvs, response.more(), response.count()));
    }

    /// Returns this response without the key-values that have yet to be read.
    ResponseOutline<RangeResponse> outline(StreamedRange unreadRange) {
        var message = RangeResponse.newBuilder()
                .setHeader(header)
                .setMore(response.more())
                .setCount(response.count())
                .build();
        var gap = new ResponseOutline.Gap(0, unreadRange.kvCount(), unreadRange.bytes());
        return new ResponseOutline<>(message, List.of(gap));
    }

    /// Returns the encoded size of the message.
    long size() {
        int header = header().getSerializedSize();
        long size = 1L + CodedOutputStream.computeUInt32SizeNoTag(header) + header;
        for (KeyValue kv : response.kvs()) {
            size += kv.repeatedFieldBytes();
        }
        var unreadRange = response.stream();
        if (unreadRange != null) {
            size += unreadRange.bytes();
        }
        if (response.more()) {
            size += CodedOutputStream.computeBoolSize(RangeResponse.MORE_FIELD_NUMBER, true);
        }
        if (response.count() != 0) {
            size += CodedOutputStream.computeInt64Size(RangeResponse.COUNT_FIELD_NUMBER, response.count());
        }
        return size;
    }

    private void writeTo(OutputStream out) throws IOException {
        var coded = CodedOutputStream.newInstance(out, 512);
        writeHeader(coded);
        writeKeyValues(coded, response.kvs());
        writeMoreAndCount(coded);
        coded.flush();
    }

    public void writeHeader(CodedOutputStream coded) throws IOException {
        coded.writeUInt32NoTag(HEADER_TAG);
        coded.writeUInt32NoTag(header.getSerializedSize());
        header.writeTo(coded);
    }

    public static void writeKeyValues(CodedOutputStream coded, List<KeyValue> kvs) throws IOException {
        for (KeyValue kv : kvs) {
            var bytes = kv.encoded();
            coded.writeUInt32NoTag(KV_TAG);
            coded.writeUInt32NoTag(bytes.length);
            coded.writeRawBytes(bytes);
        }
    }

    public void writeMoreAndCount(CodedOutputStream coded) throws IOException {
        if (response.more()) {
            coded.writeBool(RangeResponse.MORE_FIELD_NUMBER, true);
        }
        if (response.count() != 0) {
            coded.writeInt64(RangeResponse.COUNT_FIELD_NUMBER, response.count());
        }
    }

    /// The message as a stream for grpc-java, which asks for the size and then drains it. Plain reads, which a
    /// compressing transport uses, also work but make a copy. Confined to the call.
    private static final class Encoded extends InputStream implements KnownLength, Drainable {
        private @Nullable RangeEncoder encoder;
        private @Nullable InputStream copy;
        private final int size;

        Encoded(RangeEncoder encoder) {
            this.encoder = encoder;
            this.size = Math.toIntExact(encoder.size());
        }

        @Override
        public int available() throws IOException {
            return copy != null ? copy.available() : encoder != null ? size : 0;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            if (copy != null) {
                return (int) copy.transferTo(target);
            }
            if (encoder == null) {
                return 0;
            }
            encoder.writeTo(target);
            encoder = null;
            return size;
        }

        @Override
        public int read() throws IOException {
            return bufferedCopy().read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            return bufferedCopy().read(buffer, offset, length);
        }

        private InputStream bufferedCopy() throws IOException {
            var current = copy;
            if (current == null) {
                var out = new ByteArrayOutputStream(size);
                if (encoder != null) {
                    encoder.writeTo(out);
                    encoder = null;
                }
                current = new ByteArrayInputStream(out.toByteArray());
                copy = current;
            }
            return current;
        }
    }
}
