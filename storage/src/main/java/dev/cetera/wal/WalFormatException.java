package dev.cetera.wal;

import dev.cetera.disk.CorruptionException;
import java.nio.file.Path;

/// Describes an error in the WAL, with etcd's message, and its location. The caller decides how to handle it.
final class WalFormatException extends Exception {
    private static final long serialVersionUID = 1;

    private final String reason;
    private final transient Path file;
    private final long offset;

    WalFormatException(Path file, long offset, String reason) {
        super(reason, null, false, false);
        this.reason = reason;
        this.file = file;
        this.offset = offset;
    }

    /// Returns this error with the file's current path. A segment is opened under a temporary name.
    WalFormatException withPath(Path currentPath) {
        return new WalFormatException(currentPath, offset, reason);
    }

    /// Converts this error to a [CorruptionException].
    ///
    /// @param format the message format, with `%s` for the reason
    CorruptionException toCorruption(String format) {
        return new CorruptionException(file, offset, format.formatted(reason));
    }
}
