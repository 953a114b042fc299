package dev.cetera.wal;

import dev.cetera.disk.CorruptionException;
import java.nio.file.Path;

/// Describes an error in the WAL, with etcd's message, and its location. The caller decides how to handle it.
final class BadLogException extends Exception {
    private static final long serialVersionUID = 1;

    private final String reason;
    private final transient Path file;
    private final long offset;

    BadLogException(Path file, long offset, String reason) {
        super(reason, null, false, false);
        this.reason = reason;
        this.file = file;
        this.offset = offset;
    }

    /// Returns this error with the file's current path. A segment is opened under a temporary name.
    BadLogException in(Path current) {
        return new BadLogException(current, offset, reason);
    }

    /// Converts this error to a [CorruptionException].
    ///
    /// @param form the message format, with `%s` for the reason
    CorruptionException corruption(String form) {
        return new CorruptionException(file, offset, form.formatted(reason));
    }
}
