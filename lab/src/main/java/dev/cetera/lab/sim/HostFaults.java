package dev.cetera.lab.sim;

import dev.cetera.config.Clustering;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Injects disk and memory faults into a [Host], and checks that its member stops only because of them. Confined to the
/// simulation thread.
final class HostFaults {
    /// The time by which a killed member is running again.
    private static final long RESTART_WITHIN = 5 * EventQueue.SECOND;

    private static final List<String> UNREADABLE = List.of(".wal", ".snap", "db");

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
    private @Nullable String unreadable;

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
    boolean hasDiskFault() {
        return wasFull()
                || host.disk().operations() >= faultAt
                || !host.disk().failedSyncs().isEmpty();
    }

    boolean wasFull() {
        return wasFull;
    }

    void failSoon(Fault fault, int operations) {
        trace.add(host.name, "has a disk that will fail:", fault.name());
        long at = host.disk().operations() + operations;
        faultAt = Math.min(faultAt, at);
        host.disk().failAt(at, fault);
    }

    /// Fails the next sync of the WAL or the backend. The kernel marks the unwritten pages as clean, so a restart
    /// reads them, and they may disappear only at a later power loss.
    void failNextSync() {
        trace.add(host.name, "has a disk whose next sync will fail");
        losesPowerLater = random.nextBoolean();
        boolean ofLog = random.nextInt(3) != 0;
        host.disk().failNextSync(path -> ofLog ? path.toString().endsWith(".wal") : path.endsWith("db"));
    }

    /// Leaves almost no free disk space for a while.
    void fill(long nanos) {
        trace.add(host.name, "has a disk that is nearly full");
        capacity = host.disk().usedBytes() + (random.nextInt(3) << 12);
        host.disk().limitCapacity(capacity);
        wasFull = true;
        eventQueue.in(nanos, this::liftCapacityLimit);
    }

    /// Exhausts the memory budget for large responses for a while.
    void exhaustResponseMemory(long nanos) {
        trace.add(host.name, "has no room for long answers");
        var budget = host.engine().machine().room();
        long all = 0;
        for (long some = 1L << 40; some > 0; some >>= 1) {
            all += budget.tryTake(some) ? some : 0;
        }
        long taken = all;
        eventQueue.in(nanos, () -> budget.giveBack(taken));
    }

    private void liftCapacityLimit() {
        capacity = Long.MAX_VALUE;
        host.disk().limitCapacity(capacity);
    }

    /// Cuts the power and makes some files unreadable at the next start.
    void becomeUnreadable() {
        unreadable = UNREADABLE.get(random.nextInt(UNREADABLE.size()));
        trace.add(host.name, "will not be able to read", unreadable);
        host.losePower();
    }

    /// Cuts the power and flips a bit in the WAL or a snapshot.
    void flipBit() throws IOException {
        host.losePower();
        corruptFile = BitFlips.inLogOrSnapshot(host.disk(), random);
        if (corruptFile != null) {
            trace.add(host.name, "has a bit turned over in", corruptFile.toString());
        }
    }

    /// Cuts the power, and damages the key index or makes it stale.
    void damageIndex() throws IOException {
        host.losePower();
        host.disk().limitCapacity(Long.MAX_VALUE);
        var kind = indexFaults.inject(host.disk(), random);
        host.disk().limitCapacity(capacity);
        if (kind != null) {
            trace.add(host.name, "has a fault in its index:", kind.name());
            environment.indexEvent(kind.name());
            host.indexChecks().expectDamage();
        }
    }

    /// Flips a bit in an index file of the running member, which must stop if it reads that block.
    void flipIndexBit() throws IOException {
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
    void failInIndex(Fault fault) {
        trace.add(host.name, "has a disk that will fail in the index:", fault.name());
        int skipped = random.nextInt(2);
        // Only a write may find the disk full; a sync that does is fatal.
        int operations = fault == Fault.NO_SPACE ? 1 : 1 + random.nextInt(5);
        host.indexChecks().disk().onNewFile(skipped, () -> failSoon(fault, operations));
    }

    void heal() {
        losesPowerAt = 0;
        losesPowerLater = false;
        unreadable = null;
        liftCapacityLimit();
        host.indexChecks().disk().onNewFile(0, () -> {});
        if (host.isRunning() && (faultAt != Long.MAX_VALUE || corruptIndexFile != null)) {
            host.kill(); // restart with a disk that has no pending fault
        }
    }

    // The member's lifecycle

    void beforeStart() {
        wasFull = capacity != Long.MAX_VALUE;
        var bad = unreadable;
        if (bad != null) {
            host.disk().failReads(path -> path.toString().endsWith(bad));
            unreadable = null;
        }
    }

    /// Returns whether a flipped bit made the start fail, and checks that the error then names the file.
    boolean isCorruptionReport(Throwable refused) {
        if (corruptFile == null || isInjected(refused)) {
            return false;
        }
        trace.add(host.name, "does not start:", String.valueOf(refused.getMessage()));
        if (!BitFlips.names(refused, corruptFile)) {
            throw environment.broken(host.name + " does not name " + corruptFile + ", which is damaged: " + refused);
        }
        bitFlips.count(BitFlips.Outcome.REFUSED);
        return true;
    }

    void started() throws IOException {
        if (corruptFile != null) {
            bitFlips.count(BitFlips.Outcome.HARMLESS);
            corruptFile = null;
        }
        indexFaults.remember(host.disk());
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
    void stopped(Throwable why) {
        trace.add(host.name, "stops:", String.valueOf(why.getMessage()));
        boolean joins = host.config().clustering().beginning() == Clustering.Beginning.JOIN;
        boolean expected = isInjected(why)
                || (why instanceof StartException && joins)
                || host.disk().operations() >= faultAt;
        if (corruptIndexFile != null && IndexFaults.reports(why, corruptIndexFile)) {
            environment.indexEvent("stop at a flipped bit");
        } else if (!environment.repairs(host, why) && !expected) {
            var broken = environment.broken(host.name + " stops, and its disk is well: " + why);
            broken.initCause(why);
            throw broken;
        }
        boolean later = losesPowerLater;
        losesPowerLater = false;
        if (why instanceof SimulatedCrash || (!later && random.nextBoolean())) {
            host.losePower();
        } else {
            host.kill();
            if (later) {
                losesPowerAt = eventQueue.now() + RESTART_WITHIN;
                eventQueue.at(losesPowerAt, this::losePowerAsPlanned);
            }
        }
    }

    private void losePowerAsPlanned() {
        if (host.isUp() && eventQueue.now() == losesPowerAt) {
            host.losePower();
        }
    }

    /// Returns whether the error is an injected fault. The fake disk produces these errors in no other way.
    static boolean isInjected(Throwable why) {
        for (var cause = why; cause != null; cause = cause.getCause()) {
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
