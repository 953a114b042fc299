package dev.cetera.ctl.backup;

/// Signals that a log cannot be read beyond a revision, because a segment is damaged, truncated or missing.
public final class DamagedLogException extends BackupException {
    private static final long serialVersionUID = 1;

    private final long lastGoodRevision;

    /// Creates the exception.
    ///
    /// @param problem a description that names the file
    DamagedLogException(String problem, long lastGoodRevision) {
        super(problem + "; the last good revision is " + lastGoodRevision);
        this.lastGoodRevision = lastGoodRevision;
    }

    public long lastGoodRevision() {
        return lastGoodRevision;
    }
}
