/// Tracks the database snapshots that a member sends and receives.
///
/// Start at [PendingSnapshots] for outgoing snapshots, which are read through [BackendSnapshotSource], and at
/// [ReceivedDatabases] for incoming ones. [IndexedSnapshotSource], [ResumableTransfers] and [IndexedDatabase] add what
/// only Cetera members exchange. [LogRetention] keeps the log entries that a receiver needs next. A received
/// database is durable before raft sees its message.
@NullMarked
package dev.cetera.node.snapshot;

import org.jspecify.annotations.NullMarked;
