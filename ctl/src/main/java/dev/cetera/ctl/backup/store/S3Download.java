package dev.cetera.ctl.backup.store;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.util.Objects;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/// Reads an S3 object, and continues at the same byte of the same version if the connection breaks. Confined to one
/// thread.
final class S3Download extends InputStream {
    /// The limit for consecutive connections that yield no data.
    private static final int ATTEMPTS = 3;

    private final S3Bucket bucket;
    private final String key;
    private final long size;
    private final String eTag;
    private ResponseInputStream<GetObjectResponse> body;
    private long position;

    S3Download(S3Bucket bucket, String key) throws IOException {
        this.bucket = bucket;
        this.key = key;
        this.body = bucket.call(
                key, 0, s3 -> s3.getObject(get -> get.bucket(bucket.name()).key(key)));
        this.size = Objects.requireNonNullElse(body.response().contentLength(), -1L);
        this.eTag = body.response().eTag();
    }

    @Override
    public int read() throws IOException {
        var singleByte = new byte[1];
        return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        for (int attempt = 1; position != size; attempt++) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("interrupted");
            }
            try {
                int count = body.read(buffer, offset, length);
                if (count < 0 && size >= 0) {
                    throw new EOFException("the response ended early");
                }
                position += Math.max(0, count);
                return count;
            } catch (IOException | IllegalStateException e) {
                if (attempt == ATTEMPTS) {
                    throw new StoreException(bucket.url(key) + ": " + e.getMessage(), true);
                }
            }
            body.abort();
            body = bucket.call(
                    key,
                    0,
                    s3 -> s3.getObject(get ->
                            get.bucket(bucket.name()).key(key).ifMatch(eTag).range("bytes=" + position + "-")));
            int status = body.response().sdkHttpResponse().statusCode();
            if (status != HttpURLConnection.HTTP_PARTIAL) {
                body.abort();
                throw new StoreException(
                        bucket.url(key) + ": cannot continue at byte " + position + ": the response has status "
                                + status + ", expected 206",
                        true);
            }
        }
        return -1;
    }

    @Override
    public void close() throws IOException {
        if (position == size) {
            body.close();
        } else {
            body.abort();
        }
    }
}
