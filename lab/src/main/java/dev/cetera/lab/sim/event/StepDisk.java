package dev.cetera.lab.sim.event;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// A disk wrapper that makes a [SimThread] wait for its turn before each modification.
public final class StepDisk extends ForwardingDisk {
    public StepDisk(Disk disk) {
        super(disk);
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        SimThread.yieldPoint();
        return new StepFile(super.open(path, mode));
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        // A defragmentation lists its directory right after it releases a lock, which must end an out-of-turn run.
        SimThread.yieldPoint();
        return super.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        SimThread.yieldPoint();
        super.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        SimThread.yieldPoint();
        super.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        SimThread.yieldPoint();
        super.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        SimThread.yieldPoint();
        super.syncDirectory(directory);
    }

    private static final class StepFile extends ForwardingFile {
        StepFile(DiskFile file) {
            super(file);
        }

        @Override
        public void write(ByteBuffer src, long position) throws IOException {
            SimThread.yieldPoint();
            super.write(src, position);
        }

        @Override
        public void truncate(long size) throws IOException {
            SimThread.yieldPoint();
            super.truncate(size);
        }

        @Override
        public void allocate(long size) throws IOException {
            SimThread.yieldPoint();
            super.allocate(size);
        }

        @Override
        public void sync() throws IOException {
            SimThread.yieldPoint();
            super.sync();
        }
    }
}
