package dev.cetera.listener;

import io.grpc.Decompressor;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/// Decompresses gzip requests while the service reads them. The service therefore bounds the decompressed size and
/// reports a damaged message. grpc-java's own codec reads the gzip header in the transport, where an error is logged
/// with a stack trace and resets the stream. Thread-safe.
final class LazyGzip implements Decompressor {
    @Override
    public String getMessageEncoding() {
        return "gzip";
    }

    @Override
    public InputStream decompress(InputStream compressed) {
        return new FilterInputStream(compressed) {
            private InputStream gzipStream() throws IOException {
                if (!(in instanceof GZIPInputStream)) {
                    in = new GZIPInputStream(in);
                }
                return in;
            }

            @Override
            public int read() throws IOException {
                return gzipStream().read();
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                return gzipStream().read(buffer, offset, length);
            }

            @Override
            public long skip(long count) throws IOException {
                return gzipStream().skip(count);
            }
        };
    }
}
