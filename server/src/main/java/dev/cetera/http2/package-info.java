/// HTTP/2 stream handling alongside grpc-java: fast paths, backpressure and plain HTTP over HTTP/2.
///
/// Start with [StreamDemultiplexer], which dispatches a connection's streams. [DirectCalls] and [DirectResponseWriter]
/// serve frequent unary calls without grpc-java. [Http2StreamWriter] writes large responses and watch events, and
/// [ResponseBacklog] delays the calls of a client that does not read. [HttpStreamChannel] serves plain HTTP endpoints,
/// and [StreamResetEncoder] keeps a malformed request from closing its connection.
///
/// [RequestAdmission] makes a request wait for memory, and [EventAdmission] a watch response for its turn.
/// [StreamStallMonitor] ends the streams of stalled clients.
///
/// A connection's state is confined to its event loop. Code that bypasses grpc-java must keep Netty's HPACK table,
/// flow-control windows and stream states consistent.
@NullMarked
package dev.cetera.http2;

import org.jspecify.annotations.NullMarked;
