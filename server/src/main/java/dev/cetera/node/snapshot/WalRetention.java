package dev.cetera.node.snapshot;

import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;

/// Bounds the disk space of catch-up. It keeps WAL segments beyond `--max-wals` while a peer needs them, and limits
/// the unapplied entries that a follower stores.
///
/// The methods that touch the disk are confined to the "bolt" loop. The others are thread-safe.
public final class WalRetention {
    /// The least default limit. Above it the limit is the size of the backend, which is what a snapshot would cost.
    private static final long MIN_DEFAULT_BYTES = 1L << 30;

    /// The free space that catch-up never uses.
    private static final long RESERVE_BYTES = 512L << 20;

    /// etcd's lowest defaults. A smaller setting asks for a short log.
    private static final long DEFAULT_SNAPSHOT_COUNT = 10_000;

    private static final int DEFAULT_MAX_WALS = 5;

    private static final long CHECK_INTERVAL_NANOS = 1_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final Wal wal;
    private final Disk disk;
    private final MemberConfig config;
    private final LogLimits limits;
    private final WalHistoryFile history;
    private final LongSupplier backendBytes;
    private final LongSupplier unappliedBytes;
    private final TimeSource time;
    private final boolean servesPeers;

    /// The first entry that a peer may need, or `Long.MAX_VALUE` for none.
    private volatile long neededIndex;

    private volatile long purgedIndex;
    private volatile long maxUnappliedBytes;

    /// The size of the segments beyond `--max-wals` that the last purge kept for peers.
    private long retainedBytes;

    private boolean loggedRetentionLimit;
    private boolean loggedUnappliedLimit;
    private long lastCheckNanos;

    /// @param unappliedBytes returns the size of the committed entries that are not yet applied
    public WalRetention(
            Bootstrap.Result opened,
            NodeEnvironment environment,
            MemberConfig config,
            WalHistoryFile history,
            LongSupplier unappliedBytes) {
        this.wal = opened.wal();
        this.disk = opened.disk();
        this.config = config;
        this.limits = environment.logLimits();
        this.history = history;
        this.backendBytes = opened.machine().backend()::size;
        this.unappliedBytes = unappliedBytes;
        this.time = environment.time();
        boolean wantsShortLog = Long.compareUnsigned(config.snapshotCount(), DEFAULT_SNAPSHOT_COUNT) < 0
                || environment.logLimits().catchUpEntries() < LogLimits.DEFAULTS.catchUpEntries()
                || (config.maxWals() > 0 && config.maxWals() < DEFAULT_MAX_WALS);
        this.servesPeers = environment.logLimits().walBytes() > 0 || !wantsShortLog;
        this.maxUnappliedBytes = unappliedLimit(0);
        this.lastCheckNanos = environment.time().nanos();
    }

    /// Returns whether the log extends as far back as the WAL. If not, it is compacted as in etcd.
    public boolean servesPeers() {
        return servesPeers;
    }

    void setNeededIndex(long index) {
        neededIndex = index;
    }

    /// Returns the index up to which entries can no longer be read.
    long purgedIndex() {
        return purgedIndex;
    }

    /// Returns the size of the unapplied entries above which a follower accepts no more.
    public long maxUnappliedBytes() {
        return maxUnappliedBytes;
    }

    /// Records that a local snapshot is on disk.
    public void snapshotSaved(long index) {
        if (servesPeers) {
            history.extendTo(index);
        }
    }

    /// Follows the free disk space, at most once a second. Returns whether [#purge] should run ahead of its interval.
    public boolean check() {
        if (time.nanos() - lastCheckNanos < CHECK_INTERVAL_NANOS) {
            return false;
        }
        lastCheckNanos = time.nanos();
        long unapplied = unappliedBytes.getAsLong();
        maxUnappliedBytes = unappliedLimit(unapplied);
        if (unapplied > maxUnappliedBytes && unapplied > limits.memoryBytes() && !loggedUnappliedLimit) {
            LOG.warning("the WAL holds " + mib(unapplied) + " of unapplied entries, which is the limit"
                    + " (--catch-up-wal-bytes, or the free disk space); further entries are refused until these are"
                    + " applied, and the leader may then send a snapshot");
            loggedUnappliedLimit = true;
        } else if (unapplied <= limits.unappliedBytes()) {
            loggedUnappliedLimit = false;
        }
        return retainedBytes > 0;
    }

    /// A member that installs its first snapshot has an empty backend, so the quota stands for the store's size.
    private long unappliedLimit(long usedBytes) {
        long storeBytes = Math.max(backendBytes.getAsLong(), config.reportedQuotaBytes());
        return Math.max(limits.unappliedBytes(), limit(storeBytes, usedBytes));
    }

    /// Returns the disk space that catch-up may use, including the `usedBytes` bytes. It leaves as much space free as
    /// it takes.
    private long limit(long storeBytes, long usedBytes) {
        long configuredBytes = limits.walBytes() > 0 ? limits.walBytes() : Math.max(MIN_DEFAULT_BYTES, storeBytes);
        long availableBytes = Math.min(usableBytes(), Long.MAX_VALUE - usedBytes) + usedBytes;
        return Math.max(0, Math.min(configuredBytes, Math.min(availableBytes / 2, availableBytes - RESERVE_BYTES)));
    }

    private long usableBytes() {
        try {
            return disk.usableBytes(config.effectiveWalDir());
        } catch (IOException _) {
            return 0;
        }
    }

    /// Deletes the segments beyond `--max-wals` that no peer needs, and then the oldest ones that exceed the limit.
    ///
    /// @return the names of the deleted files
    public List<String> purge() throws IOException {
        // If all files are kept, those beyond the default number are still dropped from the log.
        int keptSegments = config.maxWals() > 0 ? config.maxWals() : DEFAULT_MAX_WALS;
        var surplus = wal.releasedSegments().stream()
                .filter(walSegment -> walSegment.newerSegments() >= keptSegments)
                .toList();
        long bytes = surplus.stream().mapToLong(Wal.ReleasedSegment::bytes).sum();
        long limit = surplus.isEmpty() ? 0 : limit(backendBytes.getAsLong(), bytes);
        long needed = neededIndex;
        Wal.ReleasedSegment lastDropped = null;
        for (var segment : surplus) {
            if (segment.lastIndex() >= needed && bytes <= limit) {
                break;
            }
            bytes -= segment.bytes();
            lastDropped = segment;
        }
        logRetention(
                bytes,
                limit,
                lastDropped != null && lastDropped.lastIndex() >= needed && lastDropped.lastIndex() > purgedIndex);
        if (lastDropped == null) {
            return List.of();
        }
        purgedIndex = lastDropped.lastIndex();
        wal.dropPositionsThrough(lastDropped);
        return wal.purge(config.maxWals(), lastDropped.sequence());
    }

    private void logRetention(long bytes, long limit, boolean dropsNeeded) {
        if (bytes > 0 && retainedBytes == 0) {
            LOG.info("keeping WAL segments beyond --max-wals for members that are down or behind, up to " + mib(limit));
        }
        if (dropsNeeded && !loggedRetentionLimit) {
            LOG.warning("the WAL segments kept for members that are down or behind exceed " + mib(limit)
                    + " (--catch-up-wal-bytes, or the free disk space); dropping the oldest, so such a member may need"
                    + " a snapshot");
        }
        loggedRetentionLimit = dropsNeeded || (loggedRetentionLimit && (bytes > 0 || limit == 0));
        retainedBytes = bytes;
    }

    private static String mib(long bytes) {
        return (bytes >> 20) + " MiB";
    }
}
