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
    private @Nullable String complaint;

    /// The time of the last failed reload.
    @GuardedBy("this")
    private long triedNanos;

    ReloadingFiles(List<String> files, Loader<T> loader, LongSupplier nanos) throws TlsException {
        this.files = files.stream().map(Path::of).toList();
        this.loader = loader;
        this.nanos = nanos;
        seen = stamps();
        current = loader.read();
    }

    /// Returns the value from the current files, or the last value that loaded successfully. Each call reads every
    /// file's attributes.
    synchronized T now() {
        var stamps = stamps();
        if (!stamps.equals(seen)) {
            seen = stamps;
            complaint = null;
            readAgain();
        } else if (complaint != null && nanos.getAsLong() - triedNanos >= RETRY_NANOS) {
            readAgain();
        }
        return current;
    }

    @GuardedBy("this")
    private void readAgain() {
        try {
            current = loader.read();
            complaint = null;
            LOG.info("reloaded the changed TLS files (" + names() + ")");
        } catch (TlsException unusable) {
            var why = String.valueOf(unusable.getMessage());
            if (!why.equals(complaint)) {
                LOG.warning("failed to reload the changed TLS files; keeping the previous ones (" + why + ")");
            }
            complaint = why;
            triedNanos = nanos.getAsLong();
        }
    }

    private String names() {
        return String.join(", ", files.stream().map(Path::toString).toList());
    }

    private List<@Nullable Fingerprint> stamps() {
        var stamps = new java.util.ArrayList<@Nullable Fingerprint>();
        for (var file : files) {
            stamps.add(stamp(file));
        }
        return stamps;
    }

    private static @Nullable Fingerprint stamp(Path file) {
        try {
            var attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new Fingerprint(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
        } catch (IOException absent) {
            return null; // a file that reappears counts as changed
        }
    }
}
