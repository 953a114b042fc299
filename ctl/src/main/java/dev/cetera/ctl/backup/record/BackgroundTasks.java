package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.LogWriter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The slow work that accompanies one watch: snapshots, hashes and retention on one thread, and lease lookups on
/// another. All tasks use the watch's member and stop with the watch, so that no data from another history is added to
/// a chain. The threads queue their records for the recorder's thread, which is the only caller of this class.
final class BackgroundTasks implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(50);
    private static final Duration SNAPSHOT_STALL_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration RETENTION_INTERVAL = Duration.ofMinutes(1);
    private static final long MIN_BACKOFF_MILLIS = 1_000;
    private static final long MAX_BACKOFF_MILLIS = 300_000;
    private static final int QUEUED_RECORDS = 1024;

    private interface LogRecord {
        void appendTo(LogWriter writer) throws IOException;
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final RecorderSettings settings;
    private final Destination destination;
    private final Target target;
    private final MemberConnection member;
    private final int chain;
    private final SnapshotSchedule schedule;
    private final AuthObserver authObserver;
    private final Reminders reminders;
    private final AuthFingerprint auth;
    private final LeaseLookups leases;
    private final RecorderMetrics metrics;
    private final BlockingQueue<LogRecord> records = new ArrayBlockingQueue<>(QUEUED_RECORDS);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final List<Thread> threads;

    // Confined to the maintenance thread. The times are those of System.nanoTime.
    private long snapshotRetryNanos = System.nanoTime();
    private long snapshotBackoffMillis = MIN_BACKOFF_MILLIS;
    private long lastHashNanos = System.nanoTime();
    private long hashedRevision;
    private long lastRetentionNanos = System.nanoTime();

    BackgroundTasks(
            RecorderSettings settings,
            Destination destination,
            Target target,
            MemberConnection member,
            int chain,
            SnapshotSchedule schedule,
            AuthObserver authObserver,
            Reminders reminders,
            LeaseLookups leases,
            RecorderMetrics metrics) {
        this.settings = settings;
        this.destination = destination;
        this.target = target;
        this.member = member;
        this.chain = chain;
        this.schedule = schedule;
        this.authObserver = authObserver;
        this.reminders = reminders;
        this.auth = new AuthFingerprint(target, member, settings);
        this.leases = leases;
        this.metrics = metrics;
        this.threads =
                List.of(newThread("backup-maintenance", this::maintain), newThread("backup-leases", this::lookUpLease));
        threads.forEach(Thread::start);
    }

    private Thread newThread(String name, Task task) {
        return Thread.ofPlatform().name(name).daemon().unstarted(() -> {
            try {
                while (!Thread.currentThread().isInterrupted()) {
                    task.run();
                }
            } catch (Throwable e) { // includes the interrupt from close, after which failure is never read
                failure.compareAndSet(null, e);
            }
        });
    }

    /// Appends the queued records, or rethrows the failure of a background thread.
    void drainTo(LogWriter writer) throws IOException {
        switch (failure.get()) {
            case null -> {}
            case IOException e -> throw e;
            case RuntimeException e -> throw e;
            case Throwable e -> throw new IllegalStateException(e);
        }
        for (var record = records.poll(); record != null; record = records.poll()) {
            record.appendTo(writer);
        }
    }

    private void lookUpLease() throws InterruptedException {
        long lease = leases.next();
        try {
            long ttl = member.grantedTtl(lease);
            if (ttl > 0) {
                records.put(writer -> writer.lease(lease, ttl));
            }
            leases.markRecorded(lease);
        } catch (RpcException e) {
            settings.warnings()
                    .accept("cannot read the TTL of lease " + Long.toHexString(lease) + ": " + e.getMessage());
            Thread.sleep(MIN_BACKOFF_MILLIS);
        }
    }

    private void maintain() throws IOException, InterruptedException {
        boolean available = destination.isAvailable();
        if (available && !reminders.areLoggedFor(chain)) {
            reminders.log(chain, destination, target);
        }
        if (available && auth.isDue()) {
            pollAuth();
        }
        boolean snapshotTaken = available && System.nanoTime() - snapshotRetryNanos >= 0 && trySnapshot();
        if (System.nanoTime() - lastHashNanos >= settings.hashInterval().toNanos()
                && metrics.revision() != hashedRevision) {
            recordHash(metrics.revision());
        }
        if (snapshotTaken || (available && System.nanoTime() - lastRetentionNanos >= RETENTION_INTERVAL.toNanos())) {
            applyRetention(settings, destination);
            lastRetentionNanos = System.nanoTime();
        }
        if (snapshotTaken) {
            reminders.log(chain, destination, target);
        }
        Thread.sleep(TICK);
    }

    /// A change of the auth status ends the wait after a failed snapshot.
    private void pollAuth() throws InterruptedException {
        long loggedRevision = metrics.revision();
        if (authObserver.observe(chain, loggedRevision, auth.pollIfDue(), destination::add)) {
            snapshotRetryNanos = System.nanoTime();
        }
    }

    /// Takes a snapshot if one is due, and returns whether it did. A failure, such as a full disk, does not
    /// stop the log.
    private boolean trySnapshot() throws IOException, InterruptedException {
        try {
            if (!schedule.isFor(chain)) {
                schedule.start(chain, destination.newestSnapshot(chain));
                metrics.recordSnapshot(schedule.newestMillis());
            }
            if (!schedule.isDue(System.currentTimeMillis(), auth.last())) {
                return false;
            }
            takeSnapshot();
            snapshotBackoffMillis = MIN_BACKOFF_MILLIS;
            return true;
        } catch (IOException | RpcException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            var problem =
                    "cannot take a snapshot: " + (e instanceof IOException io ? IoErrors.describe(io) : e.getMessage());
            if (e instanceof RpcException && problem.endsWith("permission denied") && metrics.snapshotMillis() == 0) {
                throw new BackupException(problem + "; the user needs the role root");
            }
            metrics.countSnapshotFailure();
            settings.warnings().accept(problem);
            snapshotRetryNanos =
                    System.nanoTime() + Duration.ofMillis(snapshotBackoffMillis).toNanos();
            snapshotBackoffMillis = Math.min(2 * snapshotBackoffMillis, MAX_BACKOFF_MILLIS);
            return false;
        }
    }

    private void takeSnapshot() throws IOException, InterruptedException {
        leases.forgetRecorded();
        long loggedRevision = metrics.revision();
        // Read first, so that a change during the download leads to another snapshot.
        long fingerprint = auth.poll();
        var _ = authObserver.observe(chain, loggedRevision, fingerprint, destination::add);
        try (var file = destination.newSnapshot()) {
            download(file);
            long revision = file.finish();
            if (revision < loggedRevision) {
                throw new BackupException("its revision " + revision + " is below the log's, " + loggedRevision);
            }
            while (metrics.revision() < revision) {
                Thread.sleep(TICK);
            }
            var snapshot = file.publish(chain, fingerprint);
            schedule.recordSnapshot(new Destination.SnapshotInfo(snapshot.time().toEpochMilli(), fingerprint));
            authObserver.recordSnapshot();
            metrics.recordSnapshot(schedule.newestMillis());
            settings.info().accept("saved the snapshot of revision " + revision + " as " + snapshot.path());
            records.put(LogWriter::rotateSoon);
            recordHash(revision);
        }
    }

    /// Uses its own connection, so that the watch's events do not queue behind the snapshot.
    private void download(Destination.PendingSnapshot file) throws IOException, InterruptedException {
        try (var connection = new MemberConnection(target, settings.timeout());
                var chunks = connection.snapshot()) {
            for (var chunk = chunks.poll(SNAPSHOT_STALL_TIMEOUT);
                    chunk != null;
                    chunk = chunks.poll(SNAPSHOT_STALL_TIMEOUT)) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                file.write(chunk.message().getBlob().asReadOnlyByteBuffer());
            }
            if (!chunks.hasEnded()) {
                throw new BackupException("no data for " + SNAPSHOT_STALL_TIMEOUT.toSeconds() + " s");
            }
        }
    }

    private void recordHash(long revision) throws InterruptedException {
        if (settings.hashInterval().isZero()) {
            return;
        }
        try {
            var hash = member.hash(revision);
            if (hash.isPresent()) {
                records.put(writer -> writer.hash(hash.get()));
            }
        } catch (RpcException e) {
            settings.warnings().accept("cannot record the hash of revision " + revision + ": " + e.getMessage());
        }
        lastHashNanos = System.nanoTime();
        hashedRevision = revision;
    }

    static void applyRetention(RecorderSettings settings, Destination destination) {
        if (settings.retention().isZero()) {
            return;
        }
        var cutoff = Instant.now().minus(settings.retention());
        try {
            int deleted = destination.expire(cutoff, settings.warnings());
            if (deleted > 0) {
                settings.info().accept("expired files deleted: " + deleted);
            }
        } catch (IOException e) {
            settings.warnings().accept("cannot delete expired files: " + IoErrors.describe(e));
        }
    }

    /// Stops the threads and waits for them to exit.
    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
        try (auth) {
            for (var thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
