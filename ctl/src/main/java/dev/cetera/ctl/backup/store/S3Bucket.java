package dev.cetera.ctl.backup.store;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/// Runs the requests to one bucket, with a time limit, and turns their failures into I/O exceptions. The SDK retries
/// each request. Thread-safe.
record S3Bucket(S3Client client, String name) {
    private static final Duration BASE_TIMEOUT = Duration.ofSeconds(90);

    /// The upload rate below which a request is abandoned.
    static final long MIN_BYTES_PER_SECOND = 32 << 10;

    /// The size from which an upload may not fit into the socket's buffers.
    private static final int LARGE_BYTES = 64 << 10;

    private static final int TOO_MANY_REQUESTS = 429;

    /// Runs a request on a virtual thread, whose socket operations end at an interrupt, unlike a platform thread's.
    ///
    /// @param key for messages
    /// @param bytes the size of the upload
    /// @throws NoSuchFileException if the key does not exist
    <T> T call(String key, long bytes, Function<S3Client, T> request) throws IOException {
        long seconds = BASE_TIMEOUT.toSeconds() + bytes / MIN_BYTES_PER_SECOND;
        var task = new FutureTask<>(() -> request.apply(client));
        Thread.ofVirtual().name("s3").start(task);
        try {
            return task.get(seconds, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } catch (TimeoutException e) {
            throw new StoreException(url(key) + ": no response within " + seconds + " s", true);
        } catch (ExecutionException e) {
            throw toIoException(url(key), Objects.requireNonNullElse(e.getCause(), e));
        } finally {
            task.cancel(true);
        }
    }

    /// As [#call], for a request with a body. A store that refuses a large one may reset the connection, which
    /// loses its response. The start of a multipart upload needs the same bucket and permission, and then gives the
    /// reason.
    <T> T upload(String key, long bytes, Function<S3Client, T> request) throws IOException {
        try {
            return call(key, bytes, request);
        } catch (StoreException e) {
            if (bytes >= LARGE_BYTES && String.valueOf(e.getMessage()).contains("Unable to execute HTTP request")) {
                var id = call(
                                key,
                                0,
                                s3 -> s3.createMultipartUpload(
                                        start -> start.bucket(name).key(key)))
                        .uploadId();
                try {
                    var _ = call(
                            key,
                            0,
                            s3 -> s3.abortMultipartUpload(
                                    abort -> abort.bucket(name).key(key).uploadId(id)));
                } catch (IOException _) {
                    // The upload has no parts, and aborting it needs another permission.
                }
            }
            throw e;
        }
    }

    /// Fails unless a successful response has what S3 always sends. A login page or a proxy's error page can have
    /// status 200 too.
    ///
    /// @param name of the header or element, for the message
    void require(String key, String name, @Nullable Object value) throws StoreException {
        if (value == null) {
            throw new StoreException(
                    url(key) + ": the response has no " + name + ", so it is not from an S3 store; check the endpoint"
                            + " and the proxy",
                    false);
        }
    }

    String url(String key) {
        return "s3://" + name + "/" + key;
    }

    static RequestBody body(ObjectStore.Source source) {
        return RequestBody.fromContentProvider(source.stream()::get, source.size(), "application/octet-stream");
    }

    /// Returns the `Content-MD5` of an upload, by which the store rejects data that was damaged in transit.
    static String md5(ObjectStore.Source source) throws IOException {
        try (var in = source.stream().get()) {
            var digest = MessageDigest.getInstance("MD5");
            var chunk = new byte[1 << 16];
            for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
                digest.update(chunk, 0, count);
            }
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e); // every JDK provides MD5
        }
    }

    private static IOException toIoException(String url, Throwable failure) {
        if (failure instanceof AwsServiceException serviceError && serviceError.awsErrorDetails() != null) {
            var code = Objects.requireNonNullElse(serviceError.awsErrorDetails().errorCode(), "");
            if (code.equals("NoSuchKey")) {
                return new NoSuchFileException(url);
            }
            int status = serviceError.statusCode();
            boolean temporary = (status >= HttpURLConnection.HTTP_INTERNAL_ERROR
                            && status != HttpURLConnection.HTTP_NOT_IMPLEMENTED)
                    || status == HttpURLConnection.HTTP_CONFLICT
                    || status == TOO_MANY_REQUESTS
                    || code.equals("RequestTimeout");
            var text = Objects.requireNonNullElse(serviceError.awsErrorDetails().errorMessage(), "request failed");
            return new StoreException(url + ": " + text + " (" + (status + " " + code).strip() + ")", temporary);
        }
        var message = String.valueOf(failure.getMessage());
        if (failure instanceof SdkClientException && message.startsWith("Unable to load credentials from any")) {
            return new StoreException(url + ": " + missingCredentialsMessage(message), false);
        }
        boolean temporary = false;
        for (var cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLHandshakeException) {
                var hint = String.valueOf(cause.getMessage()).contains("PKIX") ? "; AWS_CA_BUNDLE names a CA" : "";
                return new StoreException(url + ": TLS: " + cause.getMessage() + hint, hint.isEmpty());
            }
            temporary |= cause instanceof IOException;
        }
        return new StoreException(url + ": " + message.replaceFirst(" \\(SDK Attempt Count.*", ""), temporary);
    }

    /// Shortens the SDK's list of all providers to the one that was configured, if it can be told.
    private static String missingCredentialsMessage(String message) {
        if (message.contains("'sso'") || message.contains("'signin'")) {
            return "the profile uses single sign-on or 'aws login', which is not supported; set the variables that"
                    + " 'aws configure export-credentials --format env' prints, or use it as a credential_process";
        }
        var webIdentity = Pattern.compile(
                        "WebIdentityTokenCredentialsProvider\\(\\): (.*?), ProfileCredentialsProvider")
                .matcher(message);
        return webIdentity.find() && !webIdentity.group(1).contains("AWS_WEB_IDENTITY_TOKEN_FILE")
                ? "web identity: " + webIdentity.group(1)
                : "no AWS credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile or a web identity";
    }
}
