package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.AuthChange;
import dev.cetera.ctl.backup.BaseSnapshot;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.LogWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/// Where a [Recorder] writes while it is active. [#log] belongs to the recorder's thread; the snapshots and retention
/// belong to the maintenance thread.
interface Destination extends Closeable {
    /// When a snapshot was added, and the [auth fingerprint][AuthFingerprint] from just before it.
    record SnapshotInfo(long timeMillis, long authFingerprint) {}

    /// A snapshot that is being received. Closing it before [#publish] leaves nothing behind.
    interface PendingSnapshot extends Closeable {
        void write(ByteBuffer bytes) throws IOException;

        /// Verifies the snapshot and returns its revision.
        long finish() throws IOException;

        /// Adds the snapshot to a chain, whose log must be committed up to its revision.
        BaseSnapshot publish(int chain, long authFingerprint) throws IOException, InterruptedException;
    }

    LogWriter log();

    /// Does what is due on the recorder's thread, which calls this several times a second.
    ///
    /// @throws IOException if the recorder cannot stay active
    default void poll() throws IOException {}

    /// Stores all commits without waiting for more. Called after a connection has ended.
    default void flush() throws IOException {}

    /// Whether the recorder must stop reading until there is space again.
    default boolean isFull() {
        return false;
    }

    /// Whether snapshots and retention are worth trying. Called on any thread.
    default boolean isAvailable() {
        return true;
    }

    Catalog catalog() throws IOException;

    Optional<SnapshotInfo> newestSnapshot(int chain) throws IOException;

    PendingSnapshot newSnapshot() throws IOException;

    void add(AuthChange change) throws IOException;

    /// Applies [Retention] and returns the number of deleted files.
    int expire(Instant cutoff, Consumer<String> warnings) throws IOException;
}
