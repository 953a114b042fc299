package dev.cetera.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// The runs of one revision that is too large for a memtable, while it is being added. No checkpoint names them, so a
/// start after a crash deletes them. Confined to one thread.
///
/// At the end they become one run, which joins the index after the backend's commit. A start stages such a revision in
/// the same way. A crash between that commit and the one that names the run thus costs time, but no memory.
final class StagedRuns {
    /// The number of runs of one size that are merged into one. It bounds the runs that a lookup must search.
    private static final int FAN_IN = 16;

    private static final long NOTHING_PURGED = -1;

    private final IndexDirectory directory;

    /// Newest first.
    private final List<Run> runs = new ArrayList<>();

    private long addedCount;

    StagedRuns(IndexDirectory directory) {
        this.directory = directory;
    }

    /// Returns the runs, newest first.
    List<Run> runs() {
        return runs;
    }

    /// Writes a memtable, which must have an entry of the revision.
    void add(MemTable.Root table) throws IOException {
        runs.addFirst(write(List.of(table), false));
        for (long count = ++addedCount; count % FAN_IN == 0; count /= FAN_IN) {
            mergeNewest(FAN_IN, false);
        }
    }

    /// Merges all runs into one, which is the only one that is made durable.
    void mergeAll() throws IOException {
        mergeNewest(runs.size(), true);
    }

    private void mergeNewest(int count, boolean sync) throws IOException {
        runs.add(count, write(runs.subList(0, count), sync));
        for (int i = 0; i < count; i++) {
            deleteNewest();
        }
    }

    private Run write(List<? extends Layer> inputs, boolean sync) throws IOException {
        try (var output = directory.create()) {
            var _ = new Merge(inputs, output, NOTHING_PURGED).step(Long.MAX_VALUE);
            var run = output.finish(sync);
            if (run == null) {
                throw new IllegalStateException("a staged run has no entry");
            }
            return run;
        }
    }

    private void deleteNewest() throws IOException {
        var run = runs.removeFirst();
        try {
            directory.delete(run.number());
        } finally {
            run.release();
        }
    }

    /// Closes and deletes the files.
    void delete() throws IOException {
        while (!runs.isEmpty()) {
            deleteNewest();
        }
    }

    /// Closes the files without deleting them.
    void release() {
        runs.forEach(Run::release);
        runs.clear();
    }
}
