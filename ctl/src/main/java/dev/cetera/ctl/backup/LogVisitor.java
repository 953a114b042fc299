package dev.cetera.ctl.backup;

import java.io.IOException;

/// Receives the records of a log in order, on the reader's thread.
public interface LogVisitor {
    /// Receives a change to a key. Its revision is complete only after [#endOfRevision].
    ///
    /// @param row the value of the change in the backend's key bucket
    default void change(long revision, int sub, boolean delete, byte[] row) throws IOException {}

    /// Receives the end of a revision and returns whether to continue reading.
    ///
    /// @param receivedMillis when the recorder received the revision
    /// @param completeMillis the latest time at which the revision is known not to have existed
    default boolean endOfRevision(long revision, long receivedMillis, long completeMillis) throws IOException {
        return true;
    }

    default void lease(long id, long ttlSeconds) throws IOException {}

    default void hash(RecordedHash hash) {}
}
