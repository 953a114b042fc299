package dev.cetera.lab.sim.host;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.index.BulkLoad;
import dev.cetera.index.IndexMaintenance;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/// A disk wrapper that observes the key index during one incarnation of a member: its open files, its flushes
/// and merges, and the faults that hit them. Confined to one thread at a time.
final class IndexDisk extends ForwardingDisk {
    /// The methods of [IndexMaintenance] that create files.
    private static final Set<String> WRITERS = Set.of("flush", "merge");

    /// The saved progress of a rebuild.
    static final Path REBUILD_STATE = Host.INDEX.resolve("rebuild");

    private final Consumer<String> eventSink;
    private final List<IndexFile> openHandles = new ArrayList<>();
    private boolean backendReplaced;
    private boolean deletedRebuildState;
    private Runnable onNewFile = () -> {};
    private int filesToSkip = -1;

    IndexDisk(Disk disk, Consumer<String> eventSink) {
        super(disk);
        this.eventSink = eventSink;
    }

    /// Returns the path of each open handle, in order.
    List<Path> openFiles() {
        return openHandles.stream().map(IndexFile::path).sorted().toList();
    }

    /// Runs an action once, just after an index file is created. Replaces the previous action.
    ///
    /// @param skipped the number of files that are created before that one
    void onNewFile(int skipped, Runnable action) {
        filesToSkip = skipped;
        onNewFile = action;
    }

    /// Returns whether the member has begun to install a received database since the last call.
    boolean takeBackendReplaced() {
        boolean replaced = backendReplaced;
        backendReplaced = false;
        return replaced;
    }

    boolean hasDeletedRebuildState() {
        return deletedRebuildState;
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        var file = super.open(path, mode);
        if (!path.startsWith(Host.INDEX)) {
            return file;
        }
        var writer = mode == OpenMode.CREATE_NEW ? writer() : "";
        if (!writer.isEmpty()) {
            boolean nested = openHandles.stream().anyMatch(IndexFile::isUnfinishedMerge);
            eventSink.accept(writer.equals("rebuild") ? "run of a rebuild" : nested ? writer + " in merge" : writer);
            if (filesToSkip-- == 0) {
                onNewFile.run();
            }
        }
        var observed = new IndexFile(file, writer);
        openHandles.add(observed);
        return observed;
    }

    private static String writer() {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(IndexDisk::writer)
                        .filter(writer -> !writer.isEmpty())
                        .findFirst()
                        .orElse(""));
    }

    private static String writer(StackWalker.StackFrame frame) {
        if (frame.getClassName().equals(BulkLoad.class.getName())) {
            return "rebuild";
        }
        return frame.getClassName().equals(IndexMaintenance.class.getName()) && WRITERS.contains(frame.getMethodName())
                ? frame.getMethodName()
                : "";
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        backendReplaced |= from.toString().endsWith(".snap.db") && to.equals(Host.BACKEND);
        super.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        deletedRebuildState |= path.equals(REBUILD_STATE);
        super.delete(path);
    }

    @FunctionalInterface
    private interface Write {
        void run() throws IOException;
    }

    private final class IndexFile extends ForwardingFile {
        /// One of [#WRITERS] or "rebuild", or empty for an existing file.
        private final String writer;

        private boolean synced;

        IndexFile(DiskFile file, String writer) {
            super(file);
            this.writer = writer;
        }

        boolean isUnfinishedMerge() {
            return writer.equals("merge") && !synced;
        }

        private void observe(Write write) throws IOException {
            try {
                write.run();
            } catch (SimulatedCrash crash) {
                eventSink.accept("crash in " + writer);
                throw crash;
            } catch (IOException e) {
                eventSink.accept((e instanceof DiskFullException ? "full disk in " : "error in ") + writer);
                throw e;
            }
        }

        @Override
        public void write(ByteBuffer src, long position) throws IOException {
            observe(() -> super.write(src, position));
        }

        @Override
        public void sync() throws IOException {
            observe(super::sync);
            var newerFiles = openHandles.subList(openHandles.indexOf(this) + 1, openHandles.size());
            if (isUnfinishedMerge() && newerFiles.stream().anyMatch(IndexFile::isUnfinishedMerge)) {
                eventSink.accept("older merge finished first");
            }
            synced = true;
        }

        @Override
        public void close() throws IOException {
            openHandles.remove(this);
            super.close();
        }
    }
}
