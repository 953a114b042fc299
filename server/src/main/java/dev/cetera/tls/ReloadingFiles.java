package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Caches a value loaded from files, and reloads it when one of them changes. If the reload fails, the failure is
/// logged once and the previous value stays in use. A failed reload is retried even without a further change: a key
/// file may appear before this member can read it, and a permission change alters neither its modification time nor its
/// size. Guarded by its own monitor.
final class ReloadingFiles<T> {
    private static final Log LOG = Log.of("pkg/transport");

    /// The minimum interval between retries of a failed reload. Every new connection triggers a check, on a thread
    /// that other connections share.
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Loads the value from the files.
    @FunctionalInterface
    interface Loader<T> {
        T read() throws TlsException;
    }

    /// Detects a change without reading the file: replacing it changes the file key, and writing to it changes
    /// the modification time or the size.
    private record Fingerprint(
            FileTime modified, long size, @Nullable Object key) {}

    private final List<Path> files;
    private final Loader<T> loader;
    private final LongSupplier nanos;

    @GuardedBy("this")
    private List<@Nullable Fingerprint> seen;

    @GuardedBy("this")
    private T current;

    /// The error of the last reload, or null if it succeeded.
    @GuardedBy("this")
    private @Nullable String lastError;

    /// The time of the last failed reload.
    @GuardedBy("this")
    private long lastFailureNanos;

    ReloadingFiles(List<String> files, Loader<T> loader, LongSupplier nanos) throws TlsException {
        this.files = files.stream().map(Path::of).toList();
        this.loader = loader;
        this.nanos = nanos;
        seen = fingerprints();
        current = loader.read();
    }

    /// Returns the value from the current files, or the last value that loaded successfully. Each call reads every
    /// file's attributes.
    synchronized T now() {
        var fingerprints = fingerprints();
        if (!fingerprints.equals(seen)) {
            seen = fingerprints;
            lastError = null;
            reload();
        } else if (lastError != null && nanos.getAsLong() - lastFailureNanos >= RETRY_NANOS) {
            reload();
        }
        return current;
    }

    /// Returns the error of the last reload, or an empty string if it succeeded.
    synchronized String lastError() {
        return lastError == null ? "" : lastError;
    }

    @GuardedBy("this")
    private void reload() {
        try {
            current = loader.read();
            lastError = null;
            LOG.info("reloaded the changed TLS files (" + names() + ")");
        } catch (TlsException unusable) {
            var why = String.valueOf(unusable.getMessage());
            if (!why.equals(lastError)) {
                LOG.warning("failed to reload the changed TLS files; keeping the previous ones (" + why + ")");
            }
            lastError = why;
            lastFailureNanos = nanos.getAsLong();
        }
    }

    private String names() {
        return String.join(", ", files.stream().map(Path::toString).toList());
    }

    private List<@Nullable Fingerprint> fingerprints() {
        var fingerprints = new java.util.ArrayList<@Nullable Fingerprint>();
        for (var file : files) {
            fingerprints.add(fingerprint(file));
        }
        return fingerprints;
    }

    private static @Nullable Fingerprint fingerprint(Path file) {
        try {
            var attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new Fingerprint(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
        } catch (IOException absent) {
            return null; // a file that reappears counts as changed
        }
    }
}
