package dev.cetera.ctl.backup;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Appends to the log of a backup. Records become part of the log at a commit. Confined to one thread.
public interface LogWriter {
    /// Returns why [#startChain] must be called next, or null if the log can be continued.
    @Nullable
    Gap gap();

    /// Ends the current chain at its last commit.
    void endChain(Gap reason) throws IOException;

    /// Starts a chain whose log follows `start`.
    void startChain(long clusterId, Position start) throws IOException;

    /// Returns the state of the current chain as of the last commit.
    SegmentHeader committed();

    /// Adds a change to the next revision.
    ///
    /// @param row the change's value in the backend's key bucket
    void change(boolean delete, byte[] row) throws IOException;

    /// Ends the next revision; see [LogVisitor#endOfRevision].
    void endRevision(long receivedMillis, long completeMillis) throws IOException;

    void lease(long id, long ttlSeconds) throws IOException;

    void hash(RecordedHash hash) throws IOException;

    /// Starts a new segment soon, so that retention can delete the current one separately.
    void rotateSoon();

    boolean hasUncommitted();

    /// Commits all records. Must not be called within a revision.
    void commit(Position position) throws IOException;

    /// Drops all records since the last commit.
    void rollBack() throws IOException;
}
