package dev.cetera.index;

import com.google.protobuf.ByteString;
import dev.cetera.disk.OpenMode;
import dev.cetera.index.Checkpoint.RunId;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Builds an index of one run from entries in any order, by an external merge sort that survives a crash.
///
/// The caller first adds all entries, and spills them to sorted temporary runs. It then calls [#merge] until that
/// returns the index. Each step is short, and a [LoadState] records the progress together with the caller's position.
///
/// Confined to one thread. Workers sort and write the temporary runs, and read them ahead of the merge.
public final class BulkLoad implements Closeable {
    /// The merge saves its progress after the entries of this many steps of an ordinary merge.
    private static final int STEPS_PER_CHECKPOINT = 10;

    /// This fraction of the fan-in is merged at a time while there are too many runs for one pass.
    private static final int GROUP_DIVISOR = 16;

    private static final long NOTHING_PURGED = -1;

    /// Completes the entries once they are sorted.
    public interface Resolver {
        /// Returns the version to store. It may [add][BulkLoad#add] entries, which must sort after all that were added
        /// before this pass of the merge, and which it receives in the next one.
        ///
        /// @param olderVersion the preceding version of the key, or null
        KeyVersion resolve(byte[] key, KeyVersion version, @Nullable KeyVersion olderVersion);

        /// Returns the position after the entries that were resolved so far.
        ByteString position();
    }

    /// A temporary run that a worker writes, and the caller's position after its entries.
    private record Spill(Future<RunId> run, ByteString position) {}

    private final IndexDirectory directory;
    private final ByteString source;
    private final Workers workers;

    private final ArrayDeque<Spill> spills = new ArrayDeque<>();
    private final List<RunId> sortedRuns = new ArrayList<>();
    private final List<Run> inputs = new ArrayList<>();
    private SortBuffer buffer = new SortBuffer();
    private ByteString position = ByteString.EMPTY;

    private @Nullable MergeReader reader;
    private IndexDirectory.@Nullable NewRun output;

    /// The output as of its last checkpoint.
    private @Nullable RunId savedOutput;

    private long savedOutputBytes;
    private long unsavedEntries;

    /// Starts a load. It reads and writes nothing yet.
    ///
    /// @param source identifies the data, so that no other continues this load
    public BulkLoad(IndexDirectory directory, ByteString source, int threads) {
        this.directory = directory;
        this.source = source;
        this.workers = new Workers(threads);
    }

    /// Continues the interrupted load of the same source, and deletes all other files of the directory. The caller must
    /// hold the lock on the backend.
    ///
    /// @return null if there is no such load, or a file of it is missing or damaged
    public static @Nullable BulkLoad resume(IndexDirectory directory, ByteString source, int threads)
            throws IOException {
        var state = directory.readLoadState();
        if (state != null && state.source().equals(source)) {
            var load = new BulkLoad(directory, source, threads);
            boolean resumed = false;
            try {
                if (load.restore(state)) {
                    directory.deleteAllExcept(load.files());
                    resumed = true;
                    return load;
                }
            } finally {
                if (!resumed) {
                    load.close();
                }
            }
        }
        directory.deleteAllExcept(List.of());
        return null;
    }

    private boolean restore(LoadState state) throws IOException {
        position = state.position();
        sortedRuns.addAll(state.sortedRuns());
        var runIds = new ArrayList<>(state.sortedRuns());
        runIds.addAll(state.inputs());
        long totalBytes = 0;
        for (var id : runIds) {
            var run = directory.open(id, OpenMode.READ);
            if (run == null) {
                return false;
            }
            try {
                totalBytes += run.fileBytes();
                if (totalBytes <= KeyIndex.VERIFIED_BYTES && !run.isIntact()) {
                    return false;
                }
            } finally {
                run.release();
            }
        }
        open(state.inputs());
        savedOutput = state.output();
        savedOutputBytes = state.outputBytes();
        output = savedOutput == null ? null : directory.reopen(savedOutput, savedOutputBytes);
        return savedOutput == null || output != null;
    }

    /// Returns the caller's position as of the last saved progress, which is empty for a new load.
    public ByteString position() {
        return position;
    }

    /// Adds an entry. The key must not be modified afterward.
    public void add(byte[] key, KeyVersion version) {
        buffer.add(key, version);
    }

    /// Returns whether the caller must [#spill].
    public boolean isFull() {
        return buffer.bytes() >= directory.limits().sortBytes() / (workers.count() + 1);
    }

    /// Hands the entries since the previous call to a worker, and waits until one is free.
    ///
    /// @param newPosition the caller's position after these entries
    public void spill(ByteString newPosition) throws IOException {
        if (buffer.bytes() > 0) {
            var fullBuffer = takeBuffer();
            spills.add(new Spill(workers.submit(() -> write(fullBuffer)), newPosition));
        }
        awaitSpills(workers.count());
    }

    private SortBuffer takeBuffer() {
        var fullBuffer = buffer;
        buffer = new SortBuffer();
        return fullBuffer;
    }

    private RunId write(SortBuffer entries) throws IOException {
        try (var run = directory.create()) {
            entries.writeTo(run);
            return finishAndClose(run);
        }
    }

    private static RunId finishAndClose(IndexDirectory.NewRun newRun) throws IOException {
        var run = Objects.requireNonNull(newRun.finish());
        run.release();
        return run.id();
    }

    private void awaitSpills(int maxPending) throws IOException {
        while (spills.size() > maxPending) {
            var oldest = spills.element();
            sortedRuns.add(Workers.join(oldest.run));
            spills.remove();
            position = oldest.position;
            save();
        }
    }

    /// Does one step of the merge. At least one entry must have been added, and all must be spilled.
    ///
    /// @return the index after the last step, and otherwise null
    public @Nullable KeyIndex merge(Resolver resolver) throws IOException {
        awaitSpills(0);
        if (!inputs.isEmpty()) {
            copyBatch(resolver);
        } else if (sortedRuns.size() > directory.limits().fanIn()) {
            mergeOldest();
        } else if (!sortedRuns.isEmpty()) {
            open(sortedRuns);
            sortedRuns.clear();
        } else {
            // The saved state keeps the result until a commit of the backend names it.
            var result = directory.open(Objects.requireNonNull(savedOutput), OpenMode.WRITE);
            if (result == null) {
                throw directory.markDamaged(savedOutput.number());
            }
            var index = KeyIndex.of(directory, result);
            result.release();
            return index;
        }
        return null;
    }

    private void open(List<RunId> ids) throws IOException {
        for (var id : ids) {
            var run = directory.open(id, OpenMode.READ);
            if (run == null) {
                throw directory.markDamaged(id.number());
            }
            inputs.add(run);
        }
    }

    /// Replaces the oldest temporary runs by one.
    private void mergeOldest() throws IOException {
        var group = sortedRuns.subList(0, Math.max(2, directory.limits().fanIn() / GROUP_DIVISOR));
        open(group);
        RunId merged;
        try (var run = directory.create()) {
            var _ = new Merge(inputs, run, NOTHING_PURGED).step(Long.MAX_VALUE);
            merged = finishAndClose(run);
        }
        group.clear();
        sortedRuns.add(merged);
        saveWithoutInputs();
    }

    private void copyBatch(Resolver resolver) throws IOException {
        if (output == null) {
            output = directory.create();
        }
        if (reader == null) {
            reader = new MergeReader(inputs, output.last(), workers, directory.limits());
        }
        var batch = reader.next();
        for (var entry : batch) {
            output.add(entry.key(), resolver.resolve(entry.key().bytes(), entry.version(), entry.olderVersion()));
        }
        unsavedEntries += batch.size();
        if (batch.isEmpty()) {
            checkpoint(output, resolver);
            reader = null;
            saveWithoutInputs();
        } else if (isFull()
                || unsavedEntries
                        >= (long) STEPS_PER_CHECKPOINT * directory.limits().mergedEntries()) {
            checkpoint(output, resolver);
            save();
        }
    }

    /// Makes everything durable that the entries so far have produced. The output then no longer refers to the inputs.
    private void checkpoint(IndexDirectory.NewRun result, Resolver resolver) throws IOException {
        if (buffer.bytes() > 0) {
            sortedRuns.add(write(takeBuffer()));
        }
        var run = result.checkpoint();
        savedOutput = run.id();
        savedOutputBytes = run.fileBytes();
        position = resolver.position();
        unsavedEntries = 0;
    }

    private void save() throws IOException {
        var inputIds = inputs.stream().map(Run::id).toList();
        directory.writeLoadState(new LoadState(source, position, sortedRuns, inputIds, savedOutput, savedOutputBytes));
    }

    private void saveWithoutInputs() throws IOException {
        var inputNumbers = inputs.stream().map(Run::number).toList();
        releaseInputs();
        save();
        for (long number : inputNumbers) {
            directory.delete(number);
        }
    }

    private void releaseInputs() {
        inputs.forEach(Run::release);
        inputs.clear();
    }

    private Set<Long> files() {
        var numbers = new HashSet<>(List.of(IndexDirectory.LOAD_STATE));
        sortedRuns.forEach(run -> numbers.add(run.number()));
        inputs.forEach(run -> numbers.add(run.number()));
        if (output != null) {
            numbers.add(output.number());
        }
        return numbers;
    }

    /// Deletes the files, so that a load that has filled the disk does not keep it full.
    public void discard() throws IOException {
        workers.close();
        var numbers = files();
        for (var spill : spills) {
            if (spill.run.state() == Future.State.SUCCESS) {
                numbers.add(spill.run.resultNow().number());
            }
        }
        for (long number : numbers) {
            directory.delete(number);
        }
    }

    /// Closes the files without writing, and leaves them for [#resume].
    @Override
    public void close() throws IOException {
        workers.close();
        releaseInputs();
        if (output != null) {
            output.abandon();
        }
    }
}
