package dev.cetera.x509;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Caches a value loaded from files, and reloads it when one of them changes. If the reload fails, the failure is
/// reported once and the previous value stays in use. A failed reload is retried even without a further change: a key
/// file may appear before this process can read it, and a permission change alters neither its modification time nor
/// its size. Guarded by its lock.
public final class ReloadingFiles<T> {
    /// The minimum interval between retries of a failed reload. Every new connection triggers a check, on a thread
    /// that other connections share.
    public static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Loads the value from the files.
    @FunctionalInterface
    public interface Loader<T, E extends Exception> {
        T read() throws E;
    }

    /// Receives the results of reloads, with the lock held.
    public interface Listener {
        default void reloaded() {}

        /// Called once for each change of the files and each distinct error message.
        void onError(Exception error);
    }

    /// Detects a change without reading the file: replacing it changes the file key, and writing to it changes
    /// the modification time or the size.
    private record Fingerprint(
            FileTime modified, long size, @Nullable Object key) {
        // The generated methods would be linked in the first handshake, which takes a new JVM about 15 ms.
        @Override
        public boolean equals(@Nullable Object object) {
            return object instanceof Fingerprint other
                    && modified.equals(other.modified)
                    && size == other.size
                    && Objects.equals(key, other.key);
        }

        @Override
        public int hashCode() {
            return Objects.hash(modified, size, key);
        }
    }

    private final List<Path> files;
    private final Loader<T, ?> loader;
    private final Listener listener;
    private final LongSupplier nanoClock;
    private final ReentrantLock lock = new ReentrantLock();

    private List<@Nullable Fingerprint> lastFingerprints;
    private T current;

    /// The error of the last reload, or null if it succeeded.
    private @Nullable String lastError;

    /// The time of the last failed reload.
    private long lastFailureNanos;

    public <E extends Exception> ReloadingFiles(
            List<Path> files, Loader<T, E> loader, Listener listener, LongSupplier nanoClock) throws E {
        this.files = List.copyOf(files);
        this.loader = loader;
        this.listener = listener;
        this.nanoClock = nanoClock;
        lastFingerprints = fingerprints();
        current = loader.read();
    }

    /// Returns the value from the current files, or the last value that loaded successfully. Each call reads every
    /// file's attributes.
    public T now() {
        lock.lock();
        try {
            var fingerprints = fingerprints();
            if (!fingerprints.equals(lastFingerprints)) {
                lastFingerprints = fingerprints;
                lastError = null;
                reload();
            } else if (lastError != null && nanoClock.getAsLong() - lastFailureNanos >= RETRY_NANOS) {
                reload();
            }
            return current;
        } finally {
            lock.unlock();
        }
    }

    /// Returns the error of the last reload, or an empty string if it succeeded.
    public String lastError() {
        lock.lock();
        try {
            return lastError == null ? "" : lastError;
        } finally {
            lock.unlock();
        }
    }

    private void reload() {
        try {
            current = loader.read();
            lastError = null;
            listener.reloaded();
        } catch (Exception e) {
            var reason = String.valueOf(e.getMessage());
            if (!reason.equals(lastError)) {
                listener.onError(e);
            }
            lastError = reason;
            lastFailureNanos = nanoClock.getAsLong();
        }
    }

    private List<@Nullable Fingerprint> fingerprints() {
        var fingerprints = new ArrayList<@Nullable Fingerprint>();
        for (var file : files) {
            fingerprints.add(fingerprint(file));
        }
        return fingerprints;
    }

    private static @Nullable Fingerprint fingerprint(Path file) {
        try {
            var attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new Fingerprint(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
        } catch (IOException e) {
            return null; // a file that reappears counts as changed
        }
    }
}
