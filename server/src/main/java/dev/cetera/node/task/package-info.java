/// The work that a member does without a client request.
///
/// Start at [BackgroundTasks], which drives lease expiry, the tasks of [dev.cetera.node.release], [AttributePublisher],
/// [AutoCompaction] and [V2KeyExpiry]. The tasks have no threads of their own and change replicated state only through
/// proposals.
///
/// A [Compactor] is only a policy: given the time and the current revision, it returns the revision to compact to.
/// [AutoCompaction] polls it on every tick, proposes the compaction and reports the result. [PeriodicCompactor] retains
/// a period of time, [RevisionCompactor] a number of revisions.
@NullMarked
package dev.cetera.node.task;

import org.jspecify.annotations.NullMarked;
