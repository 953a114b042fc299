package dev.cetera.node.snapshot;

import static dev.cetera.snap.PartialTransfers.name;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.raftpb.TransferManifest;
import dev.cetera.snap.IncomingTransfer;
import dev.cetera.snap.PartialTransfers;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/// Gives the files of each resumable transfer to one connection at a time, and deletes those of interrupted transfers
/// that will not continue. Guarded by its own lock, which is held during file operations.
///
/// The receiver writes each part to a file in `member/snap`. It syncs as it writes, and creates a part only after
/// syncing the previous one. The sizes of the files therefore show what is durable, also after a power loss. A failed
/// write deletes them.
///
/// The names are `tmp` and a number, like those of etcd's own partial files: etcd 3.4 and later delete them at the
/// start, and older releases ignore them.
final class ResumableTransfers {
    /// How long an interrupted transfer is kept. The sender gives up sooner.
    static final long RETENTION_NANOS = 300_000_000_000L;

    private static final Log LOG = Log.of("snap");

    private final PartialTransfers files;
    private final TimeSource time;

    @GuardedBy("this")
    private final Set<String> openTransfers = new HashSet<>();

    /// For each interrupted transfer, the time at which [#purge] first found it so.
    @GuardedBy("this")
    private final Map<String, Long> idleSince = new HashMap<>();

    ResumableTransfers(PartialTransfers files, TimeSource time) {
        this.files = files;
        this.time = time;
    }

    synchronized long offset(TransferManifest manifest) throws IOException {
        requireIdle(manifest);
        return files.resumeOffset(manifest);
    }

    /// Opens a transfer until [#release], and deletes the other interrupted ones, whose space it may need.
    synchronized IncomingTransfer open(TransferManifest manifest, long offset) throws IOException {
        requireIdle(manifest);
        deleteIdle(name -> !name.equals(name(manifest)));
        var transfer = files.open(manifest, offset);
        openTransfers.add(name(manifest));
        idleSince.remove(name(manifest));
        return transfer;
    }

    @GuardedBy("this")
    private void requireIdle(TransferManifest manifest) throws IOException {
        if (openTransfers.contains(name(manifest))) {
            throw new IOException("an earlier connection of this transfer is still open");
        }
    }

    /// Ends the use of a transfer's files.
    ///
    /// @param keep whether it may be resumed
    synchronized void release(TransferManifest manifest, boolean keep) {
        openTransfers.remove(name(manifest));
        if (!keep) {
            deleteIdle(name(manifest)::equals);
        }
    }

    /// Deletes the interrupted transfers that have expired, or whose snapshot the backend has reached.
    synchronized void purge(long consistentIndex) throws IOException {
        long now = time.nanos();
        idleSince.keySet().retainAll(files.names());
        deleteIdle(name -> Long.compareUnsigned(PartialTransfers.indexOf(name), consistentIndex) <= 0
                || now - firstSeenIdle(name, now) >= RETENTION_NANOS);
    }

    private synchronized long firstSeenIdle(String name, long now) {
        return idleSince.computeIfAbsent(name, _ -> now);
    }

    synchronized void deleteIdle(Predicate<String> nameFilter) {
        var inUse = Set.copyOf(openTransfers);
        try {
            files.delete(name -> !inUse.contains(name) && nameFilter.test(name));
        } catch (IOException e) {
            // The files only waste space, and the next purge retries.
            LOG.warning("failed to delete a partly received database snapshot (" + e.getMessage() + ")");
        }
    }
}
