/// Connects a member's five [Loops]: raft, the WAL's writer and reader, the state machine and the backend.
///
/// Start at [Engine]. [Components] is the wiring, [MemberState] what other threads read, and [Timers] the periodic
/// work. [RaftEffects], [WalEffects], [ApplyEffects] and [CommitEffects] pass each loop's output on to the others.
///
/// The engine has no thread or clock of its own. [dev.cetera.node.runtime.MemberRuntime] gives each loop a thread,
/// while the simulator steps the same loops in an order derived from a seed.
@NullMarked
package dev.cetera.node.engine;

import org.jspecify.annotations.NullMarked;
