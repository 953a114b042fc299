package dev.cetera.lab.sim.host;

import dev.cetera.config.Clustering;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.node.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Injects disk and memory faults into a [Host], and checks that its member stops only because of them. Confined to the
/// simulation thread.
public final class HostFaults {
    /// The time by which a killed member is running again.
    private static final long RESTART_WITHIN = 5 * EventQueue.SECOND;

    private static final List<String> UNREADABLE_SUFFIXES = List.of(".wal", ".snap", "db");

    private final Host host;
    private final Host.Environment environment;
    private final BitFlips bitFlips;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;

    private IndexFaults indexFaults = new IndexFaults();
    private long faultAt = Long.MAX_VALUE;

    /// Whether the next stop only kills the process, with the power loss following later.
    private boolean losesPowerLater;

    private long losesPowerAt;
    private long capacity = Long.MAX_VALUE;

    /// The suffix of the files that the next start cannot read.
    private @Nullable String unreadableSuffix;

    /// The file with a flipped bit, if any.
    private @Nullable Path corruptFile;

    /// The index file in which a bit was flipped while the member was running, if any.
    private @Nullable Path corruptIndexFile;

    /// Whether the disk has been nearly full since the member started.
    private boolean wasFull;

    HostFaults(
            Host host,
            Host.Environment environment,
            BitFlips bitFlips,
            EventQueue eventQueue,
            Trace trace,
            Random random) {
        this.host = host;
        this.environment = environment;
        this.bitFlips = bitFlips;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
    }

    /// Returns whether an injected disk fault may have hit this incarnation.
    public boolean hasDiskFault() {
        return wasFull()
                || host.disk().operations() >= faultAt
                || !host.disk().failedSyncs().isEmpty();
    }

    public boolean wasFull() {
        return wasFull;
    }

    public void armDiskFault(Fault fault, int operations) {
        trace.add(host.name, "has a disk that will fail:", fault.name());
        long faultOperation = host.disk().operations() + operations;
        faultAt = Math.min(faultAt, faultOperation);
        host.disk().failAt(faultOperation, fault);
    }

    /// Fails the next sync of the WAL or the backend. The kernel marks the unwritten pages as clean, so a restart
    /// reads them, and they may disappear only at a later power loss.
    public void failNextSync() {
        trace.add(host.name, "has a disk whose next sync will fail");
        losesPowerLater = random.nextBoolean();
        boolean targetsWal = random.nextInt(3) != 0;
        host.disk().failNextSync(path -> targetsWal ? path.toString().endsWith(".wal") : path.endsWith("db"));
    }

    /// Leaves almost no free disk space for a while.
    public void fillDisk(long nanos) {
        trace.add(host.name, "has a disk that is nearly full");
        capacity = host.disk().usedBytes() + (random.nextInt(3) << 12);
        host.disk().limitCapacity(capacity);
        wasFull = true;
        eventQueue.schedule(nanos, this::liftCapacityLimit);
    }

    /// Exhausts the memory budget for large responses for a while.
    public void exhaustResponseMemory(long nanos) {
        trace.add(host.name, "has no memory for large responses");
        var budget = host.engine().machine().responseBudget();
        long totalBytes = 0;
        for (long bytes = 1L << 40; bytes > 0; bytes >>= 1) {
            totalBytes += budget.tryReserve(bytes) ? bytes : 0;
        }
        long reservedBytes = totalBytes;
        eventQueue.schedule(nanos, () -> budget.release(reservedBytes));
    }

    private void liftCapacityLimit() {
        capacity = Long.MAX_VALUE;
        host.disk().limitCapacity(capacity);
    }

    /// Cuts the power and makes some files unreadable at the next start.
    public void becomeUnreadable() {
        unreadableSuffix = UNREADABLE_SUFFIXES.get(random.nextInt(UNREADABLE_SUFFIXES.size()));
        trace.add(host.name, "will not be able to read", unreadableSuffix);
        host.losePower();
    }

    /// Cuts the power and flips a bit in the WAL or a snapshot.
    public void flipBit() throws IOException {
        host.losePower();
        corruptFile = BitFlips.flipInWalOrSnapshot(host.disk(), random);
        if (corruptFile != null) {
            trace.add(host.name, "has a flipped bit in", corruptFile.toString());
        }
    }

    /// Cuts the power, and damages the key index or makes it stale.
    public void damageIndex() throws IOException {
        host.losePower();
        host.disk().limitCapacity(Long.MAX_VALUE);
        var kind = indexFaults.inject(host.disk(), random);
        host.disk().limitCapacity(capacity);
        if (kind != null) {
            trace.add(host.name, "has a fault in its index:", kind.name());
            environment.countIndexEvent(kind.name());
            host.indexChecks().expectDamage();
        }
    }

    /// Flips a bit in an index file of the running member, which must stop if it reads that block.
    public void flipIndexBit() throws IOException {
        if (corruptIndexFile == null) {
            try {
                corruptIndexFile = IndexFaults.flipBit(host.disk(), random);
            } catch (SimulatedCrash _) {
                return; // the power failed during long work, whose thread has not reported it yet
            }
            trace.add(host.name, "has a flipped bit in", String.valueOf(corruptIndexFile));
            if (corruptIndexFile != null) {
                host.indexChecks().expectDamage();
            }
        }
    }

    /// Fails one of the disk operations with which the next flush or merge of the index writes its file.
    public void failInIndex(Fault fault) {
        trace.add(host.name, "has a disk that will fail in the index:", fault.name());
        int skipped = random.nextInt(2);
        // Only a write may find the disk full; a sync that does is fatal.
        int operations = fault == Fault.NO_SPACE ? 1 : 1 + random.nextInt(5);
        host.indexChecks().disk().onNewFile(skipped, () -> armDiskFault(fault, operations));
    }

    void heal() {
        losesPowerAt = 0;
        losesPowerLater = false;
        unreadableSuffix = null;
        liftCapacityLimit();
        host.indexChecks().disk().onNewFile(0, () -> {});
        if (host.isRunning() && (faultAt != Long.MAX_VALUE || corruptIndexFile != null)) {
            host.kill(); // restart with a disk that has no pending fault
        }
    }

    // The member's lifecycle

    void beforeStart() {
        wasFull = capacity != Long.MAX_VALUE;
        var suffix = unreadableSuffix;
        if (suffix != null) {
            host.disk().failReads(path -> path.toString().endsWith(suffix));
            unreadableSuffix = null;
        }
    }

    /// Returns whether a flipped bit made the start fail, and checks that the error then names the file.
    boolean isCorruptionReport(Throwable error) {
        if (corruptFile == null || isInjected(error)) {
            return false;
        }
        trace.add(host.name, "does not start:", String.valueOf(error.getMessage()));
        if (!BitFlips.namesFile(error, corruptFile)) {
            throw environment.violation(host.name + " does not name " + corruptFile + ", which is damaged: " + error);
        }
        bitFlips.count(BitFlips.Outcome.REFUSED);
        return true;
    }

    void afterStart() throws IOException {
        if (corruptFile != null) {
            bitFlips.count(BitFlips.Outcome.HARMLESS);
            corruptFile = null;
        }
        indexFaults.saveCopy(host.disk());
    }

    /// Drops the faults that were pending for an incarnation that has ended.
    void disarm() {
        faultAt = Long.MAX_VALUE;
        corruptIndexFile = null;
    }

    /// Forgets the files of a data directory that is replaced.
    void forgetFiles() {
        corruptFile = null;
        indexFaults = new IndexFaults();
    }

    void applyCapacityLimit() {
        host.disk().limitCapacity(capacity);
    }

    void diskReplaced() {
        if (capacity == Long.MAX_VALUE) {
            liftCapacityLimit(); // a returning volume may have been full when it left
        }
    }

    /// Handles a stop, which is legitimate only after a disk fault, a power loss or a rejected join.
    public void handleStop(Throwable error) {
        trace.add(host.name, "stops:", String.valueOf(error.getMessage()));
        boolean joins = host.config().clustering().beginning() == Clustering.Beginning.JOIN;
        boolean expected = isInjected(error)
                || (error instanceof StartException && joins)
                || host.disk().operations() >= faultAt;
        if (corruptIndexFile != null && IndexFaults.reportsCorruption(error, corruptIndexFile)) {
            environment.countIndexEvent("stop at a flipped bit");
        } else if (!environment.isRepairable(host, error) && !expected) {
            var failure = environment.violation(host.name + " stops without a disk fault: " + error);
            failure.initCause(error);
            throw failure;
        }
        boolean delaysPowerLoss = losesPowerLater;
        losesPowerLater = false;
        if (error instanceof SimulatedCrash || (!delaysPowerLoss && random.nextBoolean())) {
            host.losePower();
        } else {
            host.kill();
            if (delaysPowerLoss) {
                losesPowerAt = eventQueue.now() + RESTART_WITHIN;
                eventQueue.scheduleAt(losesPowerAt, this::losePowerAsPlanned);
            }
        }
    }

    private void losePowerAsPlanned() {
        if (host.isUp() && eventQueue.now() == losesPowerAt) {
            host.losePower();
        }
    }

    /// Returns whether the error is an injected fault. The fake disk produces these errors in no other way.
    static boolean isInjected(Throwable error) {
        for (var cause = error; cause != null; cause = cause.getCause()) {
            var text = String.valueOf(cause.getMessage());
            if (cause instanceof SimulatedCrash
                    || text.contains("Input/output error")
                    || text.contains("No space left on device")) {
                return true;
            }
        }
        return false;
    }
}
