/// The building blocks of the gRPC services: call handlers, callbacks and response encoders.
///
/// Start with [ServiceBuilder] and [UnaryHandler]. A request is parsed and validated on the event loop that received
/// it, then passed to the node. The response is sent from the thread that completes the request, or shortly afterwards
/// from the event loop.
///
/// Range responses are written from their stored bytes ([RangeEncoder]). Large ones are sent in chunks as the client
/// reads ([StreamedResponseEncoder]).
@NullMarked
package dev.cetera.rpc.call;

import org.jspecify.annotations.NullMarked;
