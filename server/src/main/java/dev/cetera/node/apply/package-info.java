/// Applies committed entries to the state machine and writes the results to the backend.
///
/// Start at [Applier] and [Committer], the handlers of the "apply" and "bolt" loops. [SnapshotInstaller] replaces the
/// state with a received snapshot, and [RemovalHandler] stops a removed member.
///
/// Entries are applied one at a time, in log order. The backend is written asynchronously and may lag behind the
/// applied index; a restart replays the rest from the WAL.
@NullMarked
package dev.cetera.node.apply;

import org.jspecify.annotations.NullMarked;
