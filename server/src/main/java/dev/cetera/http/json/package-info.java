/// The JSON gateway: the services of the client port for those who have no gRPC, one POST a call, under
/// `/v3beta` and `/v3alpha` as in etcd 3.3 and under `/v3` as newer clients ask.
///
/// [dev.cetera.http.json.Gateway] makes the handler of a connection, which makes an [dev.cetera.http.json.GatewayCall]
/// of each request: its body is cut into JSON values ([dev.cetera.http.json.JsonSplitter]), they become messages
/// ([dev.cetera.http.json.RequestReader]) and go to the service by a call within the member; what the service answers
/// is written as JSON straight from its bytes ([dev.cetera.http.json.JsonMessageWriter],
/// [dev.cetera.http.json.JsonResponse]). What the releases do differently is in [dev.cetera.http.json.Dialect], the
/// paths are in [dev.cetera.http.json.Routes]. A client that asks for a web socket goes on with a
/// [dev.cetera.http.json.WebSocketHandler], for which the messages of the socket are the body.
@NullMarked
package dev.cetera.http.json;

import org.jspecify.annotations.NullMarked;
