/// Runs an [dev.cetera.node.engine.Engine] on real threads with a real clock.
///
/// Start at [MemberRuntime], which owns one thread per loop, the scheduler and the [WorkerPools]. [LocalHasher]
/// connects the corruption check to the engine, and [LeadershipHandover] transfers leadership before shutdown. Long
/// client operations run on the worker pools, never on a loop's thread.
@NullMarked
package dev.cetera.node.runtime;

import org.jspecify.annotations.NullMarked;
