/// The gRPC services, in front of a [dev.cetera.node.Node].
///
/// A request is parsed and checked on the event loop that received it ([RequestParser],
/// [dev.cetera.rpc.service.RequestValidator]), handed to the node, and answered from whatever thread the node answers
/// on, or shortly after on the event loop ([dev.cetera.rpc.call.UnaryHandler]). [dev.cetera.rpc.service.Services] lists
/// what is served; [dev.cetera.rpc.interceptor.MetricsInterceptor] stands before each method. Range answers go to the
/// wire in the bytes they are stored in ([dev.cetera.rpc.call.RangeEncoder]), long ones in pieces through the
/// connection's [ChunkedResponseSink] ([dev.cetera.rpc.call.StreamedRangeEncoder]).
/// [dev.cetera.rpc.interceptor.AuthInterceptor] finds out who calls.
///
/// Watches live longer than a call: [dev.cetera.rpc.watch.WatchDispatcher] does their work, a little of everything each
/// turn, [dev.cetera.rpc.watch.WatchLoop] is the thread that turns it, and [dev.cetera.rpc.watch.WatchCall] is one
/// client's stream.
@NullMarked
package dev.cetera.rpc;

import org.jspecify.annotations.NullMarked;
