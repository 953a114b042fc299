/// Network fault injection between local processes: TCP proxies that delay, throttle, partition and break connections.
///
/// Start at [Network], which defines the conditions between each pair of endpoints. A [Proxy] fronts one server port. A
/// [ProxyConnection] is one connection through it, with a [Pipe] for each direction. Peer requests name their sender
/// ([PeerRequestInspector]), so individual pairs can be partitioned, in one direction or both.
///
/// TCP loses no bytes, so the proxies drop none. Blocked bytes wait, as they would in kernel buffers, and arrive late;
/// or the connection closes and the sender cannot know how much was delivered.
@NullMarked
package dev.cetera.lab.proxy;

import org.jspecify.annotations.NullMarked;
