package dev.cetera.node.spi;

import dev.cetera.cluster.Membership;
import dev.cetera.raft.Message;
import dev.cetera.raft.Status;
import dev.cetera.raftpb.TransferManifest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Receives what a [RaftTransport] delivers to a member. Thread-safe. Methods do not block unless documented otherwise.
public interface RaftReceiver {
    long memberId();

    long clusterId();

    /// Returns the current and removed members as of the last applied entry.
    Membership membership();

    /// Returns the latest raft status.
    Status status();

    /// Accepts a well-formed message from another member. Returns false if it was dropped because the queue is full
    /// or the message does not belong here (it is for another member, or from a removed one). Raft tolerates the
    /// loss.
    boolean receive(Message message);

    /// Reports that a part of a message from `member` has arrived. A large one takes seconds on a slow link.
    default void receiving(long member) {}

    /// Returns whether so many entries wait for the WAL that further appends will soon be dropped.
    default boolean isCongested() {
        return false;
    }

    /// Returns whether this member is stopping, and so drops every message.
    default boolean isStopping() {
        return false;
    }

    /// Reports that `member` is unreachable or that a message to it was lost.
    void unreachable(long member);

    /// Reports that the streams from `member` have ended and a new connection was refused, as when its process is
    /// gone. Follows the last message of those streams.
    default void disconnected(long member) {}

    /// Returns whether this member announces the failover extensions to its peers.
    default boolean supportsFailover() {
        return false;
    }

    /// Reports the outcome of [RaftTransport#sendSnapshot].
    void snapshotDelivered(long member, boolean success);

    /// Starts receiving a database snapshot. This method and the returned sink may block on the disk.
    ///
    /// @throws IOException if there is no capacity or the disk fails; the member keeps running
    SnapshotSink receiveSnapshot(Message.InstallSnapshot message) throws IOException;

    /// Returns where a resumable transfer must begin or continue. May block on the disk.
    ///
    /// @throws IOException if this member cannot tell now, as while an earlier connection of that transfer is open
    Resumption resumption(TransferManifest manifest) throws IOException;

    /// Like [#receiveSnapshot], for the parts of a [ResumableSource] from an offset that [#resumption] has
    /// returned. Closing the sink keeps what it has stored, unless it has failed.
    SnapshotSink resumeSnapshot(Message.InstallSnapshot message, TransferManifest manifest, long offset)
            throws IOException;

    /// What a receiver needs of a resumable transfer.
    sealed interface Resumption {
        /// The bytes from this offset on.
        record From(long offset) implements Resumption {}

        /// Nothing, because it has committed the snapshot's index.
        record Delivered() implements Resumption {}

        /// Nothing, because it knows a later term than the sender's.
        record Stale() implements Resumption {}
    }

    /// Reports that a peer considers this member permanently removed. The member stops.
    void removed(long peer);

    /// Reports a request from a peer that is no member, and is among the [RaftTransport#knownRemotes].
    default void calledByUnlisted(long peer) {}

    /// Reports a request from a member that was removed.
    default void calledByRemoved(long peer) {}

    /// The destination of one incoming database snapshot. Confined to one thread at a time.
    interface SnapshotSink extends Closeable {
        void write(ByteBuffer chunk) throws IOException;

        /// Verifies the fully written file, makes it durable under its final name and passes the message to
        /// raft. The transport must not acknowledge the snapshot before this returns.
        ///
        /// @throws IOException if the file is not a backend at the announced position; the message is meant for
        ///     the sender
        void finish() throws IOException;

        /// Discards the snapshot unless it was finished. Idempotent.
        @Override
        void close() throws IOException;
    }
}
