package dev.cetera.disk;

import java.io.IOException;
import java.nio.file.Path;

/// Signals that a file is corrupt. The member stops.
public final class CorruptionException extends IOException {
    private static final long serialVersionUID = 1;

    private final String file;

    /// Creates an exception.
    ///
    /// @param offset the byte offset in the file, or a negative number if the error concerns the whole file
    public CorruptionException(Path file, long offset, String message) {
        super(message + " (" + file + (offset < 0 ? "" : " at offset " + offset) + ")");
        this.file = file.toString();
    }

    /// Returns whether the corrupt file is in a directory.
    public boolean isInDirectory(Path directory) {
        return directory.getFileSystem().getPath(file).startsWith(directory);
    }
}
