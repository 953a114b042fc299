package dev.cetera.ctl.past;

import dev.cetera.ctl.session.Progress;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.golang.GoHumanize;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongFunction;

/// Shows the progress of each long step of a read.
public interface Meter {
    Meter NONE = (_, _) -> Progress.NONE;

    /// Begins a step.
    ///
    /// @param total positive
    Progress begin(long total, LongFunction<String> formatter);

    /// Returns a disk on which reading a file is a step, which an interrupt ends.
    default Disk watch(Disk disk) {
        return new ForwardingDisk(disk) {
            @Override
            public DiskFile open(Path path, OpenMode mode) throws IOException {
                var file = super.open(path, mode);
                var progress = begin(Math.max(1, file.size()), GoHumanize::bytes);
                return new ForwardingFile(file) {
                    @Override
                    public int read(ByteBuffer destination, long position) throws IOException {
                        checkInterrupt();
                        int count = super.read(destination, position);
                        progress.add(Math.max(0, count));
                        return count;
                    }

                    @Override
                    public void close() throws IOException {
                        progress.close();
                        super.close();
                    }
                };
            }
        };
    }

    static void checkInterrupt() throws InterruptedIOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted");
        }
    }
}
