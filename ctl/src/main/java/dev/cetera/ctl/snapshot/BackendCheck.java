package dev.cetera.ctl.snapshot;

import dev.cetera.bolt.Bolt;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/// Distinguishes another kind of file, such as a compressed snapshot, from a damaged snapshot. Stateless.
public final class BackendCheck {
    private BackendCheck() {}

    /// Signals that a file is of another kind.
    public static final class NoBackendException extends IOException {
        private static final long serialVersionUID = 1;

        NoBackendException(String name) {
            super(name + " is not a snapshot or a backend; if it is compressed or in an archive, unpack it first");
        }
    }

    /// Checks that a file is a backend, with or without a hash, whether intact or not.
    ///
    /// @param name the file as the user has named it, of which `file` may be a copy
    public static void require(Disk disk, Path file, String name) throws IOException {
        if (!Bolt.isBoltFile(disk, file)) {
            throw new NoBackendException(name);
        }
    }
}
