/// The Watch gRPC service.
///
/// Start with [WatchDispatcher], which does a bounded share of each kind of work per turn; [WatchLoop] is the thread
/// that drives it. [WatchFeed] delivers the applier's changes, [WatchCall] is one client's stream, and [WatchSender]
/// writes to it. [WatchThrottle] decides which calls may send while memory is short.
///
/// Only the dispatcher's thread operates on calls, which keeps events in order. The applier and the event loops submit
/// work without waiting for it. Encoded events are shared between recipients and never modified.
@NullMarked
package dev.cetera.rpc.watch;

import org.jspecify.annotations.NullMarked;
