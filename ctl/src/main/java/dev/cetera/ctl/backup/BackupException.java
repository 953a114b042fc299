package dev.cetera.ctl.backup;

import java.io.IOException;

/// Signals that a backup directory cannot serve a request: it lacks the revision, is locked, or has a newer format.
public class BackupException extends IOException {
    private static final long serialVersionUID = 1;

    public BackupException(String message) {
        super(message);
    }
}
