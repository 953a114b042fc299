package dev.cetera.embed;

import dev.cetera.auth.Bcrypt;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.disk.Disk;
import dev.cetera.disk.MemoryLockingDisk;
import dev.cetera.disk.UnsyncedDisk;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.spi.NodeEnvironment;
import java.security.SecureRandom;
import java.time.Duration;

/// Applies the flags that adjust a member's disk, limits and password hashing. Immutable.
record Tuning(Settings settings) {
    /// How long the pauses of a compaction may delay the removal of a record that it has found.
    private static final Duration MAX_ROUND_PAUSES = Duration.ofMillis(160);

    private static final Log LOG = Log.of("etcdserver");
    private static final int MIN_BCRYPT_COST = 4;
    private static final int MAX_BCRYPT_COST = 31;

    Disk disk(Disk realDisk) {
        var disk = realDisk;
        if (settings.get(MemberSetting.UNSAFE_NO_FSYNC)) {
            LOG.warning("--unsafe-no-fsync is set: a power loss or kernel crash will lose or corrupt data");
            disk = new UnsyncedDisk(disk);
        }
        if (settings.get(MemberSetting.MEMORY_MLOCK)) {
            disk = new MemoryLockingDisk(
                    disk,
                    error -> LOG.warning("--memory-mlock: failed to lock the backend in memory (" + error.getMessage()
                            + "); raise RLIMIT_MEMLOCK or grant CAP_IPC_LOCK"));
        }
        return disk;
    }

    NodeEnvironment environment(NodeEnvironment defaults) {
        var tuned = defaults.withPasswordHasher(new Bcrypt(bcryptCost(), new SecureRandom()));
        long catchUpEntries = settings.get(MemberSetting.SNAPSHOT_CATCHUP_ENTRIES);
        if (catchUpEntries != 0) { // as in etcd, 0 selects the default; a negative number is a huge unsigned one
            long entries = catchUpEntries < 0 ? Integer.MAX_VALUE : Math.min(catchUpEntries, Integer.MAX_VALUE);
            tuned = tuned.withLogLimits(tuned.logLimits().withCatchUpEntries(entries));
        }
        long walBytes = settings.get(MemberSetting.CATCH_UP_WAL_BYTES);
        if (walBytes != 0) {
            tuned = tuned.withLogLimits(tuned.logLimits().withWalBytes(walBytes < 0 ? Long.MAX_VALUE : walBytes));
        }
        var limits = tuned.limits();
        return tuned.withLimits(limits.withState(
                limits.state().withStore(storeLimits(limits.state().store()))));
    }

    private StoreLimits storeLimits(StoreLimits defaults) {
        var limits = FeatureGate.COMPACT_HASH_CHECK.isEnabled(settings)
                ? defaults.withMaxHashedBackendBytes(Long.MAX_VALUE)
                : defaults;
        var pause = settings.get(MemberSetting.COMPACTION_SLEEP_INTERVAL);
        if (pause.isPositive()) {
            long steps = MAX_ROUND_PAUSES.dividedBy(pause);
            limits = limits.withCompactionRoundSteps(Math.clamp(steps, 1, limits.compactionRoundSteps()));
        }
        long batchLimit = settings.get(MemberSetting.COMPACTION_BATCH_LIMIT);
        return batchLimit > 0
                ? limits.withCompactionBatchRevisions(Math.clamp(batchLimit, 1, Integer.MAX_VALUE))
                : limits;
    }

    private int bcryptCost() {
        long cost = settings.get(MemberSetting.BCRYPT_COST);
        if (cost >= MIN_BCRYPT_COST && cost <= MAX_BCRYPT_COST) {
            return (int) cost;
        }
        LOG.warning("use default bcrypt cost instead of the invalid given cost " + Long.toUnsignedString(cost));
        return Bcrypt.COST;
    }
}
