/// Assembles a complete member: storage, raft, peer transport, listeners and metrics.
///
/// Start at [Cetera], the public API for applications that embed a member; the launcher uses [Standalone]. This is
/// the only package that wires all the others. Signal handling and logging setup affect the whole process, so they
/// are left to the caller.
@NullMarked
package dev.cetera.embed;

import org.jspecify.annotations.NullMarked;
