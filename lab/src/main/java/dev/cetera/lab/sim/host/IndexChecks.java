package dev.cetera.lab.sim.host;

import static dev.cetera.lab.sim.reference.ReferenceLog.check;

import com.google.protobuf.ByteString;
import dev.cetera.apply.StateMachine;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.index.IndexDirectory;
import dev.cetera.index.IndexLimits;
import dev.cetera.index.KeyIndex;
import dev.cetera.lab.check.CompactionRules;
import dev.cetera.mvcc.Scrub;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Checks the files of one member's key index, across restarts. Once a checkpoint is committed, only injected
/// damage or a received database may cause a rebuild. Confined to the simulation thread.
public final class IndexChecks {
    private static final IndexLimits UNCACHED_LIMITS = new IndexLimits(3, 1, 1, 0, 1, 1);
    private static final long SCRUB_STEP_BYTES = 8 << 10;

    /// The intact files that a checkpoint names.
    ///
    /// @param hasDroppedEntries whether they have fewer entries than revisions, which proves that some were dropped
    private record Runs(List<Path> files, long purgedRevision, boolean hasDroppedEntries) {}

    private final String name;
    private final Consumer<String> eventSink;
    private IndexDisk indexDisk = new IndexDisk(new FakeDisk(0), _ -> {});

    /// Whether the backend must have a checkpoint.
    private boolean checkpointed;

    /// Whether damage was injected since the last successful start.
    private boolean damaged;

    /// The checkpoint that the last start found.
    private ByteString startCheckpoint = ByteString.EMPTY;

    /// Its files; null if there was none or they were damaged.
    private @Nullable Runs startRuns;

    /// Whether the last start found the saved progress of a rebuild.
    private boolean interruptedRebuild;

    private long compactedAtStart;
    private boolean rebuilt;

    public IndexChecks(String name, Consumer<String> eventSink) {
        this.name = name;
        this.eventSink = eventSink;
    }

    /// Returns the disk of the current incarnation.
    IndexDisk disk() {
        return indexDisk;
    }

    /// Allows a rebuild because of an injected fault.
    public void expectDamage() {
        damaged = true;
        checkpointed = false;
    }

    /// Checks the files of a stopped member, and returns the disk on which it must start.
    public Disk beforeStart(FakeDisk disk) throws IOException {
        noteInstallation();
        var checkpoint = ByteString.EMPTY;
        try (var file = disk.exists(Host.BACKEND) ? Snapshot.of(disk, Host.BACKEND) : null) {
            checkpoint = file == null ? checkpoint : checkpoint(file);
        } catch (CorruptionException _) {
            // A crash interrupted the file's creation, or else the start fails.
        }
        check(!checkpointed || !checkpoint.isEmpty(), () -> name + " must rebuild its index: the checkpoint is lost");
        var runs = runs(disk, checkpoint);
        // A rebuild counts only once its checkpoint is committed.
        boolean isRebuildAllowed = damaged || (startRuns == null && checkpoint.equals(startCheckpoint));
        check(
                runs != null || checkpoint.isEmpty() || isRebuildAllowed,
                () -> name + " must rebuild its index: the checkpoint names a missing or damaged file");
        startCheckpoint = checkpoint;
        startRuns = runs;
        interruptedRebuild = disk.exists(IndexDisk.REBUILD_STATE);
        indexDisk = new IndexDisk(disk, eventSink);
        return indexDisk;
    }

    /// Checks that a start has reused the files if they were intact, and has deleted all others. From then on, each
    /// commit is checked against [CompactionRules].
    public void afterStart(StateMachine machine) throws IOException {
        var runs = indexDisk.takeBackendReplaced() ? null : startRuns;
        boolean resumed = interruptedRebuild && runs == null && !indexDisk.hasDeletedRebuildState();
        var openFiles = indexDisk.openFiles();
        var storedFiles = files(indexDisk);
        var neededFiles = new TreeSet<>(openFiles);
        if (runs == null) {
            checkpointed = false;
            if (machine.store().view().revision() > 1) {
                rebuilt = true;
                eventSink.accept(resumed ? "resumed rebuild" : "rebuild");
            }
            if (storedFiles.contains(IndexDisk.REBUILD_STATE)) {
                neededFiles.add(IndexDisk.REBUILD_STATE); // until a commit names the result
            }
        } else {
            // A start that has much to add writes further runs, and may merge these.
            neededFiles.addAll(runs.files);
            check(
                    storedFiles.containsAll(runs.files),
                    () -> name + " rebuilds its index, although " + runs.files + " are intact");
            eventSink.accept(openFiles.isEmpty() ? "start without runs" : "start with runs");
            if (runs.hasDroppedEntries && !rebuilt) {
                eventSink.accept("entries dropped");
            }
        }
        check(
                storedFiles.equals(List.copyOf(neededFiles)),
                () -> name + " keeps the index files " + storedFiles + ", and uses " + openFiles);
        damaged = false;
        CompactionRules.enforce(machine.backend());
        try (var file = machine.backend().snapshot()) {
            compactedAtStart = file.compactRevision(MetaKey.FINISHED_COMPACTION);
        }
    }

    /// Notes whether a member that has not failed has committed a checkpoint.
    public void afterStep(StateMachine machine) {
        noteInstallation();
        if (!checkpointed) {
            try (var file = machine.backend().snapshot()) {
                checkpointed = !checkpoint(file).isEmpty();
            }
        }
    }

    private void noteInstallation() {
        if (indexDisk.takeBackendReplaced()) {
            checkpointed = false;
            rebuilt = true;
            compactedAtStart = Long.MAX_VALUE;
        }
    }

    /// Describes the files, handles or entries that an idle member's index should have released, or returns
    /// null.
    public @Nullable String describeLeak(FakeDisk disk, StateMachine machine) throws IOException {
        try (var file = machine.backend().snapshot()) {
            var runs = runs(disk, checkpoint(file));
            if (runs == null) {
                return name + " has no intact index checkpoint";
            }
            var storedFiles = files(disk);
            if (!storedFiles.equals(runs.files)) {
                return name + " keeps the index files " + storedFiles + ", and its checkpoint names " + runs.files;
            }
            if (!indexDisk.openFiles().equals(storedFiles)) {
                return name + " has the index files " + indexDisk.openFiles() + " open, and needs " + storedFiles;
            }
            long compacted = file.compactRevision(MetaKey.FINISHED_COMPACTION);
            return compacted > compactedAtStart && runs.purgedRevision != compacted
                    ? name + " keeps the obsolete entries of the compaction at " + compacted
                    : null;
        }
    }

    /// Returns whether damage was injected since the last successful start.
    public boolean isDamaged() {
        return damaged;
    }

    /// Checks that a database that was just received names no index, or one that is intact after a power loss.
    ///
    /// @return whether it names one
    public boolean checkReceived(FakeDisk disk, Path database) throws IOException {
        var crashed = disk.copy().crash();
        try (var file = Snapshot.of(crashed, database)) {
            var checkpoint = checkpoint(file);
            check(
                    checkpoint.isEmpty() || runs(crashed, checkpoint) != null,
                    () -> name + " has received a database whose checkpoint names a missing or damaged file");
            return !checkpoint.isEmpty();
        }
    }

    /// Checks that a member that was closed has closed its index files.
    public void checkClosed() {
        check(
                indexDisk.openFiles().isEmpty(),
                () -> name + " leaves the index files " + indexDisk.openFiles() + " open");
    }

    /// Verifies all checksums of a member, in both ways.
    public static void verify(StateMachine machine) throws IOException {
        scrub(machine.store());
        try (var file = machine.backend().snapshot()) {
            new RecordCheck(file).finish();
        }
    }

    static void scrub(Store store) throws IOException {
        var scrub = new Scrub(store);
        while (scrub.step(SCRUB_STEP_BYTES)) {}
    }

    /// Returns the files in the index directory, in order.
    static List<Path> files(Disk disk) throws IOException {
        return disk.exists(Host.INDEX)
                ? disk.list(Host.INDEX).stream()
                        .sorted()
                        .map(Host.INDEX::resolve)
                        .toList()
                : List.of();
    }

    /// Returns the index checkpoint of a backend, which is empty if it has none.
    static ByteString checkpoint(Snapshot file) {
        var annotation = file.annotation();
        return annotation == null ? ByteString.EMPTY : annotation.checkpoint();
    }

    private static @Nullable Runs runs(FakeDisk disk, ByteString checkpoint) throws IOException {
        var probe = new IndexDisk(disk, _ -> {});
        var index = KeyIndex.inspect(new IndexDirectory(probe, Host.INDEX, UNCACHED_LIMITS), checkpoint);
        if (index == null) {
            return null;
        }
        try {
            var maintenance = index.maintenance();
            boolean hasDroppedEntries = index.peek().storedEntries() < maintenance.flushedRevision() - 1;
            return new Runs(probe.openFiles(), maintenance.purgedRevision(), hasDroppedEntries);
        } finally {
            index.close();
        }
    }
}
