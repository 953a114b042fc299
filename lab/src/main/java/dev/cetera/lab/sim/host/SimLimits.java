package dev.cetera.lab.sim.host;

import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.apply.StateLimits;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.FakeDisk;
import dev.cetera.index.IndexLimits;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lease.LeaseLimits;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.watch.WatchLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Random;

/// The size limits of all members of one simulated cluster. They are far below production values so that rare paths
/// become common: logs are truncated and sent entry by entry, watchers fall out of the ring and page through history,
/// responses are split, a dozen keys make a tree, and a single key makes a long list. Immutable.
///
/// @param snapshotCount the entries between two snapshots
/// @param ringRevisions the revisions in the ring that feeds synced watchers
/// @param quotaBytes the backend quota; 0 for the default
/// @param smallPages whether the backend uses small pages until it is rewritten, so that a few hundred changes make a
///     three-level tree
/// @param unreadBytes the unread event bytes at which a watch stream applies backpressure
/// @param corruptionCheckNanos the interval between the leader's corruption checks; 0 disables them
public record SimLimits(
        long snapshotCount,
        LogLimits logLimits,
        boolean preVote,
        int ringRevisions,
        WatchLimits watchLimits,
        long quotaBytes,
        NodeLimits nodeLimits,
        boolean smallPages,
        int unreadBytes,
        long corruptionCheckNanos) {
    /// A shrink policy for files of a few pages, so that they shrink repeatedly: one free page triggers it, a
    /// commit moves one page, and truncation takes several steps.
    public static final ShrinkPolicy SHRINK_POLICY = new ShrinkPolicy(4096, 0, 4096, 8 * 4096);

    /// Short enough for transfers for priority to occur among the faults.
    public static final int PRIORITY_WAIT_ELECTIONS = 3;

    private static final int SMALL_PAGE = 1024;

    public static SimLimits random(Random random) {
        return random(random, 1);
    }

    /// Returns random limits.
    ///
    /// @param indexDivisor divides the sizes of memtables and merge steps, for a simulation with few changes
    public static SimLimits random(Random random, int indexDivisor) {
        var pageRevisions = 1 + random.nextInt(40);
        var pageBytes = random.nextBoolean() ? 1 << 20 : 500;
        // Clients receive nothing while a member scans history that matches none of their watches. With small pages
        // they would time out.
        var pageKeys = pageRevisions > 20 && pageBytes > 500 ? random.nextInt(30) : WatchLimits.DEFAULTS.pageKeys();
        // With the smaller limit, a burst of writes has to wait for a backend commit.
        var pendingBytes = random.nextInt(4) == 0 ? 2_000 + random.nextInt(40_000) : LogLimits.DEFAULTS.pendingBytes();
        return new SimLimits(
                random.nextBoolean() ? 10 + random.nextInt(60) : 100_000,
                randomLogLimits(random)
                        .withCatchUpEntries(random.nextInt(30))
                        .withSnapshotBytes(random.nextInt(3) == 0 ? 2_000 + random.nextInt(10_000) : 64 << 20)
                        .withAppendBytes(random.nextBoolean() ? 1 << 20 : 1 + random.nextInt(1_000))
                        .withUnwrittenBytes(random.nextBoolean() ? 64 << 20 : 5_000 + random.nextInt(50_000))
                        .withPendingBytes(pendingBytes),
                random.nextBoolean(),
                1 << random.nextInt(8),
                new WatchLimits(
                        pageRevisions,
                        pageBytes,
                        pageKeys,
                        1 + random.nextInt(8),
                        random.nextBoolean() ? 2 << 20 : 300 + random.nextInt(2_000),
                        random.nextBoolean() ? WatchLimits.DEFAULTS.maxBufferedBytes() : 300 + random.nextInt(3_000),
                        (2 + random.nextInt(10)) * EventQueue.SECOND),
                random.nextInt(5) == 0 ? (100 + random.nextInt(300)) << 10 : 0,
                randomNodeLimits(random, indexDivisor),
                random.nextInt(3) == 0,
                random.nextBoolean() ? RpcLimits.DEFAULT_MAX_UNREAD_BYTES : 200 + random.nextInt(3_000),
                random.nextInt(4) == 0 ? (500 + random.nextInt(3_000)) * EventQueue.MILLISECOND : 0);
    }

    /// Returns limits under which half of the clusters serve peers from the WAL, and half apply entries from it.
    private static LogLimits randomLogLimits(Random random) {
        var limits = LogLimits.DEFAULTS;
        if (random.nextBoolean()) {
            limits = limits.withWalBytes(1 + random.nextInt(20 * Host.WAL_SEGMENT_BYTES));
        }
        return random.nextBoolean()
                ? limits
                : limits.withMemoryBytes(random.nextInt(3_000)).withUnappliedBytes(random.nextInt(2_000));
    }

    private static NodeLimits randomNodeLimits(Random random, int indexDivisor) {
        var index = new IndexLimits(
                3 + random.nextInt(6),
                random.nextInt(4) == 0 ? 1 << 20 : (3_000 + random.nextInt(10_000)) / indexDivisor,
                64 << random.nextInt(5),
                random.nextBoolean() ? 1 << 18 : 0,
                (10 + random.nextInt(random.nextBoolean() ? 20 : 200)) / indexDivisor,
                1 + random.nextInt(4));
        var store = new StoreLimits(
                index,
                4 + random.nextInt(random.nextBoolean() ? 8 : 60),
                random.nextBoolean() ? 16 << 20 : 10_000 + random.nextInt(100_000),
                random.nextBoolean() ? StoreLimits.DEFAULTS.compactionRoundSteps() : 1 + random.nextInt(3),
                random.nextBoolean() ? 256 << 10 : 0,
                random.nextBoolean() ? Long.MAX_VALUE : 0,
                // A change counts about 500 bytes, so most seeds spill the transactions of a few changes.
                random.nextInt(4) == 0 ? StoreLimits.DEFAULTS.txnBytes() : 500 + random.nextInt(1_500));
        var leases = random.nextBoolean()
                ? LeaseLimits.DEFAULTS
                : new LeaseLimits(3 + random.nextInt(4), 3 + random.nextInt(3));
        return new NodeLimits(
                random.nextBoolean() ? 512 : 1 + random.nextInt(8),
                random.nextBoolean() ? 64 << 20 : 3_000 + random.nextInt(20_000),
                // An etcd leader does not delay snapshots for a compaction, so members must handle half-compacted ones.
                random.nextInt(4) == 0 ? NodeLimits.DEFAULTS.maxCompactionWaitNanos() : 0,
                PRIORITY_WAIT_ELECTIONS,
                new StateLimits(
                                store,
                                leases.withCheckpointIntervalSeconds(1),
                                random.nextBoolean() ? ResponseMemoryBudget.UNRESERVED_BYTES : random.nextInt(300))
                        .withSortBytes(random.nextBoolean() ? Long.MAX_VALUE : 100 + random.nextInt(500)));
    }

    /// Creates an empty backend with small pages, as an interrupted first start on a system with that page size
    /// would leave it. It has a page map, which is otherwise only for large files.
    public static void putSmallPages(FakeDisk disk) {
        var scratchDisk = new FakeDisk(1);
        var file = Path.of("/db");
        try {
            var options = BoltOptions.DEFAULTS.withPageSize(SMALL_PAGE).withPageMapFrom(0);
            try (var bolt = Bolt.open(scratchDisk, file, options);
                    var tx = bolt.write()) {
                tx.commit();
            }
            disk.put(Host.BACKEND, scratchDisk.bytes(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
