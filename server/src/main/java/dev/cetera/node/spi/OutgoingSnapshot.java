package dev.cetera.node.spi;

import dev.cetera.node.SnapshotSource;
import dev.cetera.raft.Message;

/// A snapshot for a follower that is too far behind to catch up from the log.
///
/// @param message the complete message; its snapshot holds the v2 store and the log position of `database`
/// @param database the backend file at that position; the receiver of this record must close it
public record OutgoingSnapshot(Message.InstallSnapshot message, SnapshotSource database) {}
