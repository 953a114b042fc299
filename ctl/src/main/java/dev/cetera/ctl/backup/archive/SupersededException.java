package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.BackupException;

/// Signals that the archive's log does not end where this recorder's continues, usually because another recorder has
/// taken over.
public final class SupersededException extends BackupException {
    private static final long serialVersionUID = 1;

    SupersededException(String message) {
        super(message);
    }
}
