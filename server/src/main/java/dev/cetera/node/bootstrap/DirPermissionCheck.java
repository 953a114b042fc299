package dev.cetera.node.bootstrap;

import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.file.Path;

/// Warns if an existing directory is accessible to users other than its owner.
public final class DirPermissionCheck {
    private static final Log LOG = Log.of("pkg/fileutil");

    private DirPermissionCheck() {}

    /// Logs a warning if `dir` is not restricted to its owner. The permissions may be intentional, so they are not
    /// changed.
    public static void warnIfAccessible(Disk disk, Path dir) throws IOException {
        if (!disk.isDirectory(dir)) {
            return;
        }
        var mode = disk.mode(dir);
        if (!mode.equals(Disk.OWNER_ONLY_MODE)) {
            LOG.warning("check file permission: directory \"" + dir + "\" exist, but the permission is \"" + mode
                    + "\". The recommended permission is \"-rwx------\" to prevent possible unprivileged access"
                    + " to the data.");
        }
    }
}
