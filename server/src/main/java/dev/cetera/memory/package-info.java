/// Accounts for the memory that clients make a member hold, so that overload delays or refuses requests instead of
/// ending in an `OutOfMemoryError`.
///
/// Start at [MemoryBudget]: each connection has an account with it, and each call a [Reservation], which may wait in a
/// [WaitQueue]. [ClientMemory] holds the budgets of a port, and [RefusalLog] counts and logs what any limit refuses.
/// [UnsentBudget] bounds the responses that clients have not received, inside and outside the heap. [StallClock]
/// decides when a client loses what it holds.
@NullMarked
package dev.cetera.memory;

import org.jspecify.annotations.NullMarked;
