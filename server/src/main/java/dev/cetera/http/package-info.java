/// The ports of a member. [dev.cetera.listener.MuxListener] carries gRPC and plain HTTP on one socket, for clients or
/// for other members: [dev.cetera.listener.ProtocolDetector] looks at the first bytes of a connection and builds the
/// pipeline that fits. [dev.cetera.listener.HttpListener] carries HTTP alone. Where TLS is served,
/// [dev.cetera.listener.TlsDetector] and [dev.cetera.listener.ClientCertVerifier] stand before them, and
/// [dev.cetera.http2.StreamDemultiplexer] and [dev.cetera.http2.HttpStreamChannel] serve pages over HTTP/2 as well;
/// [dev.cetera.http2.StreamResetEncoder] has a request that HTTP/2 forbids end alone.
/// [dev.cetera.http2.Http2StreamWriter] sends long answers and the events of watches past gRPC, and
/// [dev.cetera.http2.ResponseBacklog] has calls wait whose client doesn't read. The calls that come all the time go
/// past gRPC altogether ([dev.cetera.http2.DirectCalls], [dev.cetera.http2.DirectResponseWriter]). [HttpRouter] says
/// what is served there, by [PathNormalizer], and [dev.cetera.peer.api.PeerEndpoints] what other members read.
///
/// Ports for clients and members are bound before the member starts, so that an address in use is found before
/// anything is written, and hold their connections until there is something to serve ([dev.cetera.net.ConnectionGate]).
/// Other members hear [HttpRouter#early] until then.
@NullMarked
package dev.cetera.http;

import org.jspecify.annotations.NullMarked;
