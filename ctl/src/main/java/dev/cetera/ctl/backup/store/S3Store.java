package dev.cetera.ctl.backup.store;

import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// An [ObjectStore] below a prefix of an S3 bucket. It relies on S3's consistent reads and listings, and on
/// `If-None-Match` for uploads.
final class S3Store implements ObjectStore {
    private static final Pattern URL = Pattern.compile("s3://([A-Za-z0-9][A-Za-z0-9._-]*)(?:/+(.*?))?/*");
    private static final int RANGE_NOT_SATISFIABLE = 416;

    /// Stands for all of Amazon's endpoints, at which a bucket's name is unique.
    private static final String AMAZON = "aws";

    private final S3Bucket bucket;

    /// Empty, or ends with a slash.
    private final String directory;

    private final String endpoint;

    private S3Store(S3Bucket bucket, String directory, String endpoint) {
        this.endpoint = endpoint;
        this.bucket = bucket;
        this.directory = directory;
    }

    static ObjectStore open(String url, Map<String, String> environment) throws IOException {
        var matcher = URL.matcher(url);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(GoStrconv.quote(url) + ": expected s3://BUCKET/PREFIX");
        }
        var prefix = Objects.requireNonNullElse(matcher.group(2), "");
        try {
            var settings = new S3Settings(environment, ProfileFile.defaultProfileFile());
            return new S3Store(
                    new S3Bucket(settings.client(), matcher.group(1)),
                    prefix.isEmpty() ? "" : prefix + "/",
                    settings.endpoint().orElse(AMAZON));
        } catch (SdkException e) {
            throw new IllegalArgumentException("AWS settings: " + e.getMessage(), e);
        }
    }

    @Override
    public String location() {
        var url = bucket.url(directory);
        return url.substring(0, url.length() - 1);
    }

    @Override
    public String endpoint() {
        return endpoint;
    }

    @Override
    public List<String> list(String prefix, String startAfter) throws IOException {
        var request = ListObjectsV2Request.builder()
                .bucket(bucket.name())
                .prefix(directory + prefix)
                .delimiter("/")
                .startAfter(startAfter.isEmpty() ? null : directory + startAfter);
        var names = new ArrayList<String>();
        while (true) {
            var page = bucket.call(directory, 0, s3 -> s3.listObjectsV2(request.build()));
            // A recorder would take an empty listing for the loss of its log, and discard its spool.
            if (page.name() == null && !page.hasContents()) {
                bucket.require(directory, "listing", page.isTruncated());
            }
            page.contents().forEach(object -> names.add(object.key().substring(directory.length())));
            if (!Boolean.TRUE.equals(page.isTruncated())) {
                names.sort(null);
                return names;
            }
            request.continuationToken(page.nextContinuationToken());
        }
    }

    @Override
    public InputStream read(String name) throws IOException {
        return new S3Download(bucket, directory + name);
    }

    @Override
    public byte[] readStart(String name, int length) throws IOException {
        var key = directory + name;
        var object = bucket.call(key, 0, s3 -> {
            try {
                return Optional.of(s3.getObjectAsBytes(
                        get -> get.bucket(bucket.name()).key(key).range("bytes=0-" + (length - 1))));
            } catch (S3Exception e) {
                if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                    return Optional.<ResponseBytes<GetObjectResponse>>empty();
                }
                throw e;
            }
        });
        if (object.isEmpty()) {
            return new byte[0];
        }
        bucket.require(key, "ETag", object.get().response().eTag());
        var bytes = object.get().asByteArray();
        return Arrays.copyOf(bytes, Math.min(length, bytes.length));
    }

    @Override
    public boolean create(String name, Source source) throws IOException {
        record Reply(int status, @Nullable String eTag) {}
        var key = directory + name;
        var md5 = S3Bucket.md5(source);
        var reply = bucket.upload(key, source.size(), s3 -> {
            try {
                var response = s3.putObject(
                        put -> put.bucket(bucket.name())
                                .key(key)
                                .ifNoneMatch("*")
                                .contentMD5(md5),
                        S3Bucket.body(source));
                return new Reply(HttpURLConnection.HTTP_OK, response.eTag());
            } catch (S3Exception e) {
                if (e.statusCode() == HttpURLConnection.HTTP_PRECON_FAILED
                        || e.statusCode() == HttpURLConnection.HTTP_NOT_IMPLEMENTED) {
                    return new Reply(e.statusCode(), null);
                }
                throw e;
            }
        });
        if (reply.status == HttpURLConnection.HTTP_NOT_IMPLEMENTED) {
            throw new StoreException(
                    location() + " does not implement conditional writes (If-None-Match), without which"
                            + " two recorders could overwrite each other's log; it can take only 'snapshot save'",
                    false);
        }
        if (reply.status == HttpURLConnection.HTTP_PRECON_FAILED) {
            return false;
        }
        bucket.require(key, "ETag", reply.eTag);
        return true;
    }

    @Override
    public void put(String name, long expectedSize, Content content) throws IOException {
        var upload = new S3Upload(bucket, directory + name, expectedSize);
        try {
            content.writeTo(upload);
            upload.complete();
        } finally {
            upload.abort();
        }
    }

    @Override
    public void delete(String name) throws IOException {
        var key = directory + name;
        var _ = bucket.call(
                key,
                0,
                s3 -> s3.deleteObject(delete -> delete.bucket(bucket.name()).key(key)));
    }

    /// Handles one page of uploads, which is enough for a caller that repeats it.
    @Override
    public void removeUnfinished(String prefix) throws IOException {
        var request = ListMultipartUploadsRequest.builder()
                .bucket(bucket.name())
                .prefix(directory + prefix)
                .delimiter("/")
                .build();
        for (var upload : bucket.call(directory, 0, s3 -> s3.listMultipartUploads(request))
                .uploads()) {
            var _ = bucket.call(
                    upload.key(),
                    0,
                    s3 -> s3.abortMultipartUpload(abort ->
                            abort.bucket(bucket.name()).key(upload.key()).uploadId(upload.uploadId())));
        }
    }

    @Override
    public void close() {
        bucket.client().close();
    }
}
