package dev.cetera.index;

import dev.cetera.disk.DiskFullException;
import dev.cetera.schema.Backend;
import dev.cetera.schema.RecordSums;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Writes the files of a [KeyIndex]: flushes frozen memtables, merges runs, and records the result in the backend.
/// Confined to one thread at a time, except where noted.
///
/// A run is durable before a commit of the backend names it, and is deleted only after a commit no longer does.
public final class IndexMaintenance {
    /// All runs are merged when one entry in this many is obsolete.
    private static final int OBSOLETE_DIVISOR = 3;

    /// The steps for which merges stay smaller after one has filled the disk, about an hour.
    private static final int MERGE_LIMIT_STEPS = 36_000;

    /// A merge in progress.
    ///
    /// @param obsoleteEntries the estimate of obsolete entries at its start
    private record MergeJob(List<Run> inputs, IndexDirectory.NewRun output, Merge merge, long obsoleteEntries) {}

    private final IndexDirectory directory;
    private final Supplier<List<FrozenMemTable>> frozenTables;

    /// A stack: each merge has only newer runs than those below it.
    private final ArrayDeque<MergeJob> jobs = new ArrayDeque<>();

    /// The files that the committed checkpoint may still name, but the next one does not.
    private final List<Long> retiredFiles = new ArrayList<>();

    private volatile RunSet runs;
    private volatile long irregularRevision;
    private long obsoleteEntries;

    /// The most entries that a merge may read, for the next `mergeLimitSteps` steps.
    private long mergeLimit = Long.MAX_VALUE;

    private int mergeLimitSteps;

    /// Null while the index is being rebuilt.
    private @Nullable Backend backend;

    private long generation;

    /// Whether the backend has yet to commit the latest checkpoint.
    private boolean uncommitted;

    private boolean closed;

    IndexMaintenance(
            IndexDirectory directory,
            Checkpoint checkpoint,
            List<Run> runs,
            Supplier<List<FrozenMemTable>> frozenTables) {
        this.directory = directory;
        this.frozenTables = frozenTables;
        this.runs = new RunSet(runs, checkpoint.revision(), checkpoint.purgedRevision());
        this.irregularRevision = checkpoint.irregularRevision();
        this.obsoleteEntries = checkpoint.obsoleteEntries();
        // A merge before the backend is attached must not delete the runs that it names.
        this.uncommitted = !runs.isEmpty();
    }

    /// Returns the latest runs. Thread-safe.
    RunSet runs() {
        return runs;
    }

    /// See [Checkpoint]. Thread-safe.
    public long purgedRevision() {
        return runs.purgedRevision();
    }

    /// See [Checkpoint]. Thread-safe.
    public long irregularRevision() {
        return irregularRevision;
    }

    /// Returns the main revision up to which the entries are in runs. Thread-safe.
    public long flushedRevision() {
        return runs.revision();
    }

    /// Deletes the [LoadState] once a commit names the run that it describes.
    void retireLoadState() {
        retiredFiles.add(IndexDirectory.LOAD_STATE);
    }

    /// Records what a rebuild has found; see [Checkpoint].
    public void onRebuilt(long purgedRevision, long newIrregularRevision) {
        irregularRevision = newIrregularRevision;
        publish(runs.runs(), runs.revision(), purgedRevision, sums -> sums);
    }

    /// Starts recording checkpoints in the backend's current file.
    ///
    /// @param unflushed the checksum of that file's records that are only in memtables
    void attach(Backend target, RecordSums unflushed) {
        backend = target;
        generation = target.generation();
        annotate(_ -> unflushed);
        uncommitted = !runs.runs().isEmpty();
    }

    /// Does a bounded amount of work. After a [DiskFullException] it may be called again.
    ///
    /// @return false if there was nothing to do
    public boolean step() throws IOException {
        directory.requireIntact();
        if (mergeLimitSteps > 0 && --mergeLimitSteps == 0) {
            mergeLimit = Long.MAX_VALUE;
        }
        try {
            boolean didWork = commit();
            didWork |= flush();
            didWork |= merge();
            didWork |= commit();
            return didWork;
        } catch (DiskFullException e) {
            // Unfinished merges may be what fills the disk. Smaller ones keep the number of runs down in the meantime.
            if (!jobs.isEmpty()) {
                mergeLimit = entries(jobs.getLast().inputs) / 2;
                mergeLimitSteps = MERGE_LIMIT_STEPS;
            }
            cancelMerges();
            deleteRetired();
            throw e;
        }
    }

    /// Commits the latest checkpoint, and deletes the files that it no longer names.
    private boolean commit() throws IOException {
        boolean didWork = uncommitted;
        if (uncommitted && backend != null) {
            backend.commit();
            uncommitted = false;
        }
        deleteRetired();
        return didWork;
    }

    private void deleteRetired() throws IOException {
        while (!uncommitted && !retiredFiles.isEmpty()) {
            directory.delete(retiredFiles.getLast());
            retiredFiles.removeLast();
        }
    }

    /// Writes the frozen memtables whose records are committed to one run, which the next commit names.
    boolean flush() throws IOException {
        long committedRevision = backend == null ? Long.MAX_VALUE : backend.committedRevision();
        var roots = new ArrayList<MemTable.Root>();
        var flushedSums = new ArrayList<RecordSums>();
        for (var table : frozenTables.get()) {
            if (table.root().maxRevision() > runs.revision() && table.root().maxRevision() <= committedRevision) {
                roots.add(table.root());
                flushedSums.add(table.sums());
            }
        }
        if (roots.isEmpty() || runs.runs().size() >= Checkpoint.MAX_RUNS) {
            return false;
        }
        long maxKeys = roots.stream().mapToLong(MemTable.Root::maxKeys).sum();
        try (var output = directory.createHashed(maxKeys)) {
            var _ = new Merge(roots, output, runs.purgedRevision()).step(Long.MAX_VALUE);
            replace(
                    List.of(),
                    output.finish(),
                    roots.getFirst().maxRevision(),
                    sums -> flushedSums.stream().reduce(sums, RecordSums::minus));
        }
        return true;
    }

    /// Flushes all frozen memtables whose records are committed, and merges until there is capacity for another run.
    void drain() throws IOException {
        do {
            while (runs.runs().size() >= Checkpoint.MAX_RUNS) {
                var _ = step();
            }
        } while (flush());
    }

    /// Adds a run that has all entries that the others lack, after [#drain]. Takes over one reference to it.
    void adopt(Run run) {
        replace(List.of(), run, run.maxRevision(), _ -> RecordSums.EMPTY);
    }

    /// Advances the newest merge, which is small and keeps the number of runs down. Also advances the oldest, which
    /// frees the most space, and which continuous writes would otherwise starve.
    private boolean merge() throws IOException {
        startMerge();
        if (jobs.isEmpty()) {
            return false;
        }
        if (jobs.size() > 1) {
            advance(jobs.getLast());
        }
        advance(jobs.getFirst());
        return true;
    }

    private void advance(MergeJob job) throws IOException {
        if (job.merge.step(directory.limits().mergedEntries())) {
            finish(job);
        }
    }

    private static long entries(List<Run> runList) {
        return runList.stream().mapToLong(run -> run.footer().entries()).sum();
    }

    /// Merges each run with all newer ones once these are together as large. There are then about log n runs, and each
    /// entry is written about log n times.
    private void startMerge() throws IOException {
        var allRuns = runs.runs();
        var idleRuns = jobs.isEmpty()
                ? allRuns
                : allRuns.subList(0, allRuns.indexOf(jobs.element().inputs.getFirst()));
        int count = 0;
        long newerEntries = 0;
        for (int i = 0;
                i < idleRuns.size() && newerEntries + idleRuns.get(i).footer().entries() <= mergeLimit;
                i++) {
            long entries = idleRuns.get(i).footer().entries();
            count = newerEntries >= entries ? i + 1 : count;
            newerEntries += entries;
        }
        if (jobs.isEmpty() && newerEntries == runs.entries() && obsoleteEntries * OBSOLETE_DIVISOR >= newerEntries) {
            count = allRuns.size();
        } else if (jobs.isEmpty() && allRuns.size() >= Checkpoint.MAX_RUNS) {
            count = Math.max(count, 2);
        }
        if (count > 0) {
            var inputs = List.copyOf(idleRuns.subList(0, count));
            var output = directory.createHashed(
                    inputs.stream().mapToLong(Run::maxKeys).sum());
            jobs.push(new MergeJob(inputs, output, new Merge(inputs, output, runs.purgedRevision()), obsoleteEntries));
        }
    }

    private void finish(MergeJob job) throws IOException {
        var merged = job.output.finish();
        jobs.remove(job);
        job.output.close();
        long droppedEntries =
                entries(job.inputs) - (merged == null ? 0 : merged.footer().entries());
        boolean includesOldest = job.inputs.contains(runs.runs().getLast());
        obsoleteEntries = Math.max(0, obsoleteEntries - (includesOldest ? job.obsoleteEntries : droppedEntries));
        replace(job.inputs, merged, runs.revision(), sums -> sums);
    }

    private void cancelMerges() throws IOException {
        while (!jobs.isEmpty()) {
            jobs.pop().output.close();
        }
    }

    /// Puts a new run in the place of adjacent ones, or first if there are none.
    private void replace(List<Run> inputs, @Nullable Run output, long revision, UnaryOperator<RecordSums> unflushed) {
        var nextRuns = new ArrayList<>(runs.runs());
        int index = inputs.isEmpty() ? 0 : nextRuns.indexOf(inputs.getFirst());
        nextRuns.subList(index, index + inputs.size()).clear();
        inputs.forEach(run -> retiredFiles.add(run.number()));
        if (output != null) {
            nextRuns.add(index, output);
        }
        publish(nextRuns, revision, runs.purgedRevision(), unflushed);
        if (output != null) {
            output.release();
        }
    }

    /// Records that a compaction has finished in the backend.
    ///
    /// @param removedRecords the number of records that it removed
    public void onPurged(long revision, long removedRecords) {
        obsoleteEntries += removedRecords;
        publish(runs.runs(), runs.revision(), Math.max(revision, runs.purgedRevision()), sums -> sums);
    }

    private void publish(List<Run> nextRuns, long revision, long purgedRevision, UnaryOperator<RecordSums> unflushed) {
        var previous = runs;
        runs = new RunSet(nextRuns, revision, purgedRevision);
        previous.release();
        annotate(unflushed);
    }

    private void annotate(UnaryOperator<RecordSums> unflushed) {
        if (backend != null) {
            var files = runs.runs().stream().map(Run::id).toList();
            var checkpoint = new Checkpoint(
                            runs.revision(), runs.purgedRevision(), irregularRevision, obsoleteEntries, files)
                    .encode();
            uncommitted = backend.annotate(
                    generation,
                    annotation -> annotation.withCheckpoint(checkpoint, unflushed.apply(annotation.unindexedSums())));
        }
    }

    /// Deletes all files, after the backend has been replaced.
    public void discard() throws IOException {
        try {
            cancelMerges();
            runs.runs().forEach(run -> retiredFiles.add(run.number()));
            for (long number : retiredFiles) {
                directory.delete(number);
            }
        } finally {
            close();
        }
    }

    /// Closes the files without writing.
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            runs.release();
            for (var job : jobs) {
                job.output.abandon();
            }
        }
    }
}
