package dev.cetera.lab.sim.host;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.lab.sim.host.Host.Stage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/// Gives the two disks of a [Host] a [DiskCondition]. A batch that may wait for a sync runs on a [SimThread], so that
/// the member observes it in progress, and later writes queue behind it. Confined to the thread whose turn it is.
public final class DiskConditions {
    /// The interval at which a commit checks whether the WAL has caught up.
    private static final long BARRIER_POLL_NANOS = 100 * EventQueue.MILLISECOND;

    /// In real time. Several of these threads exist at once, and other loops rarely need their locks.
    private static final long LOCK_POLL_NANOS = 50_000_000;

    private final Host host;
    private final Map<Stage, SimThread> batches = new EnumMap<>(Stage.class);
    private DiskCondition wal = DiskCondition.FAST;
    private DiskCondition backend = DiskCondition.FAST;

    /// For how long the batch that has just ended its turn waits.
    private long waitNanos;

    DiskConditions(Host host) {
        this.host = host;
    }

    public void set(DiskCondition walCondition, DiskCondition backendCondition) {
        wal = walCondition;
        backend = backendCondition;
    }

    /// Returns whether a batch of this stage may wait for a sync. A backend commit also waits for those of the WAL.
    boolean delays(Stage stage) {
        return (stage == Stage.WAL && wal.syncNanos > 0)
                || (stage == Stage.BOLT && wal.syncNanos + backend.syncNanos > 0);
    }

    /// Starts the next batch of a stage, unless one is in progress.
    @SuppressWarnings("EnumOrdinal") // the engine lists its loops in the order of the stages
    void startBatch(Stage stage) throws Exception {
        if (batches.containsKey(stage)
                || !host.engine().loops().get(stage.ordinal()).hasQueuedItems()) {
            return;
        }
        var batch = new FutureTask<>(() -> SimThread.atomically(() -> host.runBatch(stage)));
        var thread = new SimThread(batch, LOCK_POLL_NANOS);
        batches.put(stage, thread);
        resume(stage, thread, batch);
    }

    private void resume(Stage stage, SimThread thread, Future<Boolean> batch) throws Exception {
        waitNanos = BARRIER_POLL_NANOS;
        if (thread.step()) {
            host.schedule(host.incarnation(), waitNanos, () -> resume(stage, thread, batch));
            return;
        }
        batches.remove(stage);
        try {
            var _ = batch.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : e;
        }
        host.scheduler.wake();
    }

    /// Ends the threads of a member that has stopped.
    void finishBatches() {
        batches.values().forEach(SimThread::finish);
        batches.clear();
    }

    Disk applyTo(Disk disk) {
        return new ForwardingDisk(disk) {
            @Override
            public DiskFile open(Path path, OpenMode mode) throws IOException {
                return new ConditionedFile(super.open(path, mode));
            }
        };
    }

    private final class ConditionedFile extends ForwardingDisk.ForwardingFile {
        ConditionedFile(DiskFile file) {
            super(file);
        }

        private DiskCondition condition() {
            // The first segment is opened in a temporary directory.
            return path().toString().startsWith(Host.WAL_DIR.toString()) ? wal : backend;
        }

        @Override
        public void write(ByteBuffer src, long position) throws IOException {
            if (condition() == DiskCondition.FULL) {
                throw FakeDisk.diskFullError(path());
            }
            super.write(src, position);
        }

        @Override
        public void sync() throws IOException {
            if (condition().syncNanos > 0) {
                waitNanos = condition().syncNanos;
                var _ = SimThread.tryWait();
            }
            super.sync();
        }
    }
}
