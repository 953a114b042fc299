/// Networking that does not depend on a protocol: event loops, connection limits, timeouts, TLS state and Unix socket
/// files.
///
/// Start with [EventLoops]. [ConnectionLimit] keeps inbound connections from using the file descriptors that storage
/// and peer connections need, and [ConnectionGate] holds connections until the member can serve them. The state of a
/// connection is confined to its event loop.
@NullMarked
package dev.cetera.net;

import org.jspecify.annotations.NullMarked;
