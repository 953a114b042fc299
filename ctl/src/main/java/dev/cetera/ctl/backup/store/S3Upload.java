package dev.cetera.ctl.backup.store;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/// Streams an object to S3 with one part in memory. An object that fits into one part takes a single request. Confined
/// to one thread.
final class S3Upload extends OutputStream {
    /// S3 requires at least 5 MiB for every part but the last.
    private static final int MIN_PART_BYTES = 8 << 20;

    /// S3 allows 10,000 parts. The rest is a margin for an object that is larger than expected.
    private static final int PLANNED_PARTS = 9_000;

    private final S3Bucket bucket;
    private final String key;
    private final byte[] part;
    private final List<CompletedPart> parts = new ArrayList<>();
    private int length;
    private @Nullable String uploadId;

    S3Upload(S3Bucket bucket, String key, long expectedSize) {
        this.bucket = bucket;
        this.key = key;
        this.part = new byte[partBytes(expectedSize)];
    }

    static int partBytes(long expectedSize) {
        return Math.toIntExact(Math.max(MIN_PART_BYTES, Math.ceilDiv(expectedSize, PLANNED_PARTS)));
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
        for (int copiedBytes = 0; copiedBytes < count; ) {
            if (length == part.length) {
                uploadPart();
            }
            int chunkBytes = Math.min(count - copiedBytes, part.length - length);
            System.arraycopy(bytes, offset + copiedBytes, part, length, chunkBytes);
            length += chunkBytes;
            copiedBytes += chunkBytes;
        }
    }

    /// Makes the object appear.
    void complete() throws IOException {
        if (uploadId == null) {
            var source = ObjectStore.Source.of(part, length);
            var md5 = S3Bucket.md5(source);
            var response = bucket.upload(
                    key,
                    length,
                    s3 -> s3.putObject(
                            put -> put.bucket(bucket.name()).key(key).contentMD5(md5), S3Bucket.body(source)));
            bucket.require(key, "ETag", response.eTag());
            return;
        }
        uploadPart();
        // Joining the parts can take minutes, so this request gets the time of one part.
        var response = bucket.call(
                key,
                part.length,
                s3 -> s3.completeMultipartUpload(request -> request.bucket(bucket.name())
                        .key(key)
                        .uploadId(uploadId)
                        .multipartUpload(upload -> upload.parts(parts))));
        bucket.require(key, "ETag", response.eTag());
        uploadId = null;
    }

    /// Frees the parts of an incomplete upload, if the store responds and the thread is not interrupted.
    void abort() {
        var id = uploadId;
        if (id == null) {
            return;
        }
        try {
            var _ = bucket.call(
                    key,
                    0,
                    s3 -> s3.abortMultipartUpload(
                            abort -> abort.bucket(bucket.name()).key(key).uploadId(id)));
        } catch (IOException _) {
            // The failure of the upload is reported instead. A recorder removes the parts before its next snapshot.
        }
    }

    private void uploadPart() throws IOException {
        if (uploadId == null) {
            uploadId = bucket.call(
                            key,
                            0,
                            s3 -> s3.createMultipartUpload(
                                    start -> start.bucket(bucket.name()).key(key)))
                    .uploadId();
            bucket.require(key, "UploadId", uploadId);
        }
        int partNumber = parts.size() + 1;
        var source = ObjectStore.Source.of(part, length);
        var md5 = S3Bucket.md5(source);
        var response = bucket.upload(
                key,
                length,
                s3 -> s3.uploadPart(
                        upload -> upload.bucket(bucket.name())
                                .key(key)
                                .uploadId(uploadId)
                                .partNumber(partNumber)
                                .contentMD5(md5),
                        S3Bucket.body(source)));
        bucket.require(key, "ETag", response.eTag());
        parts.add(CompletedPart.builder()
                .partNumber(partNumber)
                .eTag(response.eTag())
                .build());
        length = 0;
    }
}
