package dev.cetera.disk;

import java.io.IOException;
import java.nio.file.Path;

/// Signals that a file is locked by another process, or by another open file in this one.
public final class LockedException extends IOException {
    private static final long serialVersionUID = 1;

    public LockedException(Path file) {
        super("file is already locked: " + file);
    }
}
