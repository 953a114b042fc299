/// The contracts between the gRPC services and the transports that carry their calls.
///
/// [MethodTraits] is the one table of how each method is treated.
///
/// [RequestParser] parses requests within the [RpcLimits], and [MetadataKeys] lists the metadata that a transport must
/// deliver. [ChunkedResponseSink] and [DirectConnection] let a service send large responses and bulk messages without
/// grpc-java's buffering. [InProcessChannel] calls the services without a socket, through the same interceptors as a
/// remote call.
///
/// To follow a request, start with [dev.cetera.rpc.service.Services]. Call handlers are in `rpc.call`, interceptors in
/// `rpc.interceptor`, watches in `rpc.watch`, and locks and elections in `rpc.concurrency`.
@NullMarked
package dev.cetera.rpc;

import org.jspecify.annotations.NullMarked;
