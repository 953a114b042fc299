/// How a request gets to a member: one connection for each endpoint, turns over those that are up, and the rules
/// for asking again. Begin at [Transport]. [Endpoint] holds one connection and finds out when it hangs, [Balancer]
/// picks, [UnaryCall] is one request with all its attempts, [StreamCall] one stream, [AuthTokenCache] the login,
/// [Security] TLS. The future of an answer is an [CallFuture]; [ChainedFuture] is for answers that are made of others.
/// [ReadOnlyFuture] is for news that may never come. Knows messages only as such; failures leave as a [CallFailure], which
/// the package above puts in public words.
@NullMarked
package dev.cetera.client.transport;

import org.jspecify.annotations.NullMarked;
