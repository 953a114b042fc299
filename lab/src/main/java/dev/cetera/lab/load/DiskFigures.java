package dev.cetera.lab.load;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The disk use of a running member. Stateless.
public final class DiskFigures {
    /// The field index in a block device's `stat` file.
    private static final int SECTORS_WRITTEN = 6;

    /// The unit of the kernel's sector counts, regardless of the device's sector size.
    private static final int SECTOR_BYTES = 512;

    private DiskFigures() {}

    /// Returns the size of a file, or of all files below a directory. A file that is missing, or is deleted meanwhile,
    /// counts as 0.
    public static long size(Path path) {
        File[] children = path.toFile().listFiles();
        if (children == null) {
            return path.toFile().length();
        }
        long sum = 0;
        for (File child : children) {
            sum += size(child.toPath());
        }
        return sum;
    }

    /// Returns the bytes that all processes have written to the directory's block device, or 0 if the file system
    /// has no such device. The kernel's per-process counter is unsuitable: it counts pages as they become dirty,
    /// so large folios inflate every small write.
    public static long writtenBytes(Path directory) throws IOException {
        long device = (Long) Files.getAttribute(directory, "unix:dev");
        long major = (device >> 8 & 0xfff) | (device >> 32 & ~0xfff);
        long minor = (device & 0xff) | (device >> 12 & ~0xff);
        var statFile = Path.of("/sys/dev/block", major + ":" + minor, "stat");
        if (!Files.exists(statFile)) {
            return 0;
        }
        var fields = Files.readString(statFile).strip().split("\\s+", -1);
        return Long.parseLong(fields[SECTORS_WRITTEN]) * SECTOR_BYTES;
    }
}
