package dev.cetera.lab.load;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/// etcd's gRPC methods as the load generator calls them: requests are pre-encoded, and a unary response is reduced to
/// its size.
final class RawMethods {
    static final MethodDescriptor<byte[], Integer> PUT = unary("etcdserverpb.KV", "Put");
    static final MethodDescriptor<byte[], Integer> RANGE = unary("etcdserverpb.KV", "Range");
    static final MethodDescriptor<byte[], Integer> TXN = unary("etcdserverpb.KV", "Txn");

    static final MethodDescriptor<byte[], byte[]> WATCH = stream("etcdserverpb.Watch", "Watch");

    private RawMethods() {}

    private static MethodDescriptor<byte[], Integer> unary(String service, String method) {
        return MethodDescriptor.newBuilder(new BytesMarshaller(), new SizeMarshaller())
                .setType(MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, method))
                .build();
    }

    private static MethodDescriptor<byte[], byte[]> stream(String service, String method) {
        return MethodDescriptor.newBuilder(new BytesMarshaller(), new BytesMarshaller())
                .setType(MethodType.BIDI_STREAMING)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, method))
                .build();
    }

    private static final class BytesMarshaller implements Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new Encoded(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readNBytes(stream.available()); // fully buffered; avoids a 16 KiB read buffer
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static final class SizeMarshaller implements Marshaller<Integer> {
        @Override
        public InputStream stream(Integer size) {
            throw new IllegalStateException("this marshaller only parses responses");
        }

        @Override
        public Integer parse(InputStream stream) {
            try {
                return stream.available();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /// A message stream that the transport can drain with a single copy.
    private static final class Encoded extends ByteArrayInputStream implements KnownLength, Drainable {
        Encoded(byte[] message) {
            super(message);
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int size = available();
            target.write(buf, pos, size);
            pos = count;
            return size;
        }
    }
}
