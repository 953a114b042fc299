package dev.cetera.disk;

import java.nio.file.FileSystemException;
import java.nio.file.Path;

/// Signals that the disk is full or the user's disk quota is exceeded. Callers must check for this type, because the
/// message depends on the system's locale.
public final class DiskFullException extends FileSystemException {
    private static final long serialVersionUID = 1;

    DiskFullException(Path file, String reason) {
        super(file.toString(), null, reason);
    }
}
