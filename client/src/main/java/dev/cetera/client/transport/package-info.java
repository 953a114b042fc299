/// Delivers requests to members: one connection per endpoint, round-robin over the connected ones, and the retry rules.
/// Start at [Transport]. Internal to this module; other modules use `client.raw` and `client.call`.
///
/// - [Endpoint] holds one connection and detects when it hangs; [Balancer] picks an endpoint.
/// - [LeaderMonitor] finds the members that have no leader, and moves calls away from them.
/// - [UnaryCall] is one request with all its attempts; [TransportStream] is one stream.
/// - [AuthTokenCache] handles authentication.
/// - [CallFuture] is the future of a response, [ChainedFuture] that of a response derived from others, and
///   [ReadOnlyFuture] that of an event that may never occur.
///
/// Except for [Requests], this package treats messages as opaque. It reports failures as a `CallFailure`, which the
/// parent package converts to a public exception.
@NullMarked
package dev.cetera.client.transport;

import org.jspecify.annotations.NullMarked;
