/// The JSON gateway, which serves the gRPC services to HTTP clients with one POST per call: under `/v3beta` and
/// `/v3alpha` as in etcd 3.3, and under `/v3` for newer clients.
///
/// Start with [Gateway]. It creates each connection's handler, which starts a [GatewayCall] per request. [JsonSplitter]
/// splits the body into JSON values, [RequestReader] parses them, and [JsonMessageWriter] and [JsonResponse] transcode
/// the encoded responses directly to JSON. [Routes] lists the paths and [Dialect] the differences between releases.
/// After a WebSocket upgrade, [WebSocketHandler] treats the socket's messages as the body.
///
/// Every request reaches its service through an in-process gRPC call, so it passes the same interceptors as any other
/// call. The state of a call is confined to its connection's event loop.
@NullMarked
package dev.cetera.http.json;

import org.jspecify.annotations.NullMarked;
