package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.AuthChange;
import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.BaseSnapshot;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.LogWriter;
import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.ArchiveWriter;
import dev.cetera.ctl.backup.archive.Envelope;
import dev.cetera.ctl.backup.store.StoreException;
import dev.cetera.ctl.backup.store.TemporaryFile;
import dev.cetera.disk.IoErrors;
import dev.cetera.golang.GoHumanize;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An [Archive] while this recorder is its active one. A thread of its own uploads the log, and retries for as long as
/// the store fails.
final class ArchiveDestination implements Destination {
    private static final Duration MIN_BACKOFF = Duration.ofMillis(250);

    /// Well below [Standby#MIN_TAKEOVER_DELAY], so that after an outage this recorder uploads before a standby takes
    /// over.
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(3);

    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    /// How long a stopping recorder waits for each upload.
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration TICK = Duration.ofMillis(100);

    private final Archive archive;
    private final long spoolLimit;
    private final RecorderSettings settings;
    private final RecorderMetrics metrics;
    private final ArchiveWriter writer;
    private final Thread uploadThread;

    /// The number of consecutive failed uploads.
    private final AtomicLong failures = new AtomicLong();

    /// What has ended the upload thread.
    private volatile @Nullable Throwable failure;

    /// When the pending snapshot began, by `System.nanoTime`; null if there is none.
    private volatile @Nullable Long snapshotNanos;

    /// Confined to the maintenance thread.
    private boolean cleanupFailed;

    ArchiveDestination(
            Archive archive, Envelope last, long spoolLimit, RecorderSettings settings, RecorderMetrics metrics)
            throws IOException {
        this.archive = archive;
        this.spoolLimit = spoolLimit;
        this.settings = settings;
        this.metrics = metrics;
        this.writer = archive.writer(last, System::nanoTime);
        this.uploadThread = Thread.ofPlatform().name("backup-uploads").daemon().start(this::upload);
    }

    private void upload() {
        try {
            long lastWarningNanos = 0;
            while (!Thread.currentThread().isInterrupted()) {
                try {
                    boolean uploaded = archive.uploadNext();
                    metrics.recordUpload(archive.lastStored());
                    if (failures.getAndSet(0) > 0) {
                        settings.info().accept("uploads to " + archive.location() + " work again");
                    }
                    if (!uploaded) {
                        archive.await(() -> archive.pendingBytes() > 0, Duration.ofDays(1));
                    }
                } catch (BackupException e) {
                    throw e;
                } catch (IOException e) {
                    if (Thread.currentThread().isInterrupted()) {
                        return;
                    }
                    metrics.countUploadFailure();
                    long count = failures.incrementAndGet();
                    if (count == 1 || System.nanoTime() - lastWarningNanos >= WARNING_INTERVAL.toNanos()) {
                        settings.warnings()
                                .accept("cannot upload the log: " + IoErrors.describe(e) + "; " + describeBacklog());
                        lastWarningNanos = System.nanoTime();
                    }
                    Thread.sleep(Math.min(count * MIN_BACKOFF.toMillis(), MAX_BACKOFF.toMillis()));
                }
            }
        } catch (Throwable e) { // includes the interrupt from close, after which failure is never read
            failure = e;
        }
    }

    private String describeBacklog() {
        return GoHumanize.bytes(archive.pendingBytes()) + " wait in " + archive.spoolDirectory();
    }

    @Override
    public LogWriter log() {
        return writer;
    }

    @Override
    public void poll() throws IOException {
        switch (failure) {
            case null -> {}
            case IOException e -> throw e;
            case Throwable e -> throw new IllegalStateException(e);
        }
        var startNanos = snapshotNanos;
        writer.sealIfDue(startNanos != null && System.nanoTime() - startNanos >= ArchiveWriter.INTERVAL.toNanos());
    }

    @Override
    public void flush() throws IOException {
        writer.flush();
    }

    @Override
    public boolean isFull() {
        return archive.pendingBytes() >= spoolLimit;
    }

    @Override
    public boolean isAvailable() {
        return failures.get() == 0;
    }

    @Override
    public Catalog catalog() throws IOException {
        return archive.catalog();
    }

    @Override
    public Optional<SnapshotInfo> newestSnapshot(int chain) throws IOException {
        return newestSnapshot(archive, chain);
    }

    static Optional<SnapshotInfo> newestSnapshot(Archive archive, int chain) throws IOException {
        return archive.newestSnapshot(chain)
                .map(snapshot -> new SnapshotInfo(snapshot.time().toEpochMilli(), snapshot.authFingerprint()));
    }

    @Override
    public PendingSnapshot newSnapshot() throws IOException {
        var snapshot = new TemporarySnapshot(archive.temporaryFile());
        snapshotNanos = System.nanoTime();
        return snapshot;
    }

    /// A snapshot in a temporary file. It is not spooled: after a crash or a failed upload, a new one is taken.
    private final class TemporarySnapshot implements PendingSnapshot {
        private final TemporaryFile file;
        private long length;
        private long revision;

        TemporarySnapshot(TemporaryFile file) {
            this.file = file;
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            int count = bytes.remaining();
            file.file().write(bytes, length);
            length += count;
        }

        @Override
        public long finish() throws IOException {
            var name = Path.of("the received snapshot");
            revision = BaseSnapshot.checkedRevision(file.asDisk(name), name);
            return revision;
        }

        @Override
        public BaseSnapshot publish(int chain, long authFingerprint) throws IOException, InterruptedException {
            while (!archive.hasLog(chain, revision)) {
                archive.await(() -> archive.hasLog(chain, revision), Duration.ofDays(1));
            }
            removeUnfinished();
            var now = Instant.ofEpochMilli(System.currentTimeMillis());
            return archive.addSnapshot(chain, revision, now, authFingerprint, file.file());
        }

        @Override
        public void close() throws IOException {
            snapshotNanos = null;
            file.close();
        }
    }

    /// A store may forbid this while it allows the snapshot, so a failure is only reported, and only once.
    private void removeUnfinished() throws IOException {
        try {
            archive.removeUnfinished();
        } catch (StoreException e) {
            if (!cleanupFailed) {
                settings.warnings().accept("cannot remove unfinished uploads: " + e.getMessage());
            }
            cleanupFailed = true;
        }
    }

    @Override
    public void add(AuthChange change) throws IOException {
        archive.add(change);
    }

    @Override
    public int expire(Instant cutoff, Consumer<String> warnings) throws IOException {
        return archive.expire(cutoff);
    }

    /// Uploads what the store accepts now, and releases the log if that was everything.
    @Override
    public void close() throws IOException {
        try (writer) {
            try {
                if (failure == null) {
                    writer.flush();
                    if (drain()) {
                        writer.release();
                        var _ = drain();
                    } else if (failure == null) {
                        settings.warnings().accept(describeBacklog() + " for the next start");
                    }
                }
            } finally {
                uploadThread.interrupt();
                uploadThread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Waits for as long as uploads succeed, and returns whether the spool is empty.
    private boolean drain() throws InterruptedException {
        long initialFailures = failures.get();
        long pending = archive.pendingBytes();
        long lastProgressNanos = System.nanoTime();
        while (pending > 0
                && failure == null
                && failures.get() <= initialFailures
                && System.nanoTime() - lastProgressNanos < DRAIN_TIMEOUT.toNanos()) {
            archive.await(() -> archive.pendingBytes() == 0, TICK);
            long remainingBytes = archive.pendingBytes();
            lastProgressNanos = remainingBytes < pending ? System.nanoTime() : lastProgressNanos;
            pending = remainingBytes;
        }
        return pending == 0;
    }
}
