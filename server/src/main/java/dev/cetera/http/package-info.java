/// Plain HTTP request handling, independent of the endpoints that are served.
///
/// Start with [HttpPipeline], which assembles a connection's handlers. [PathNormalizer] normalizes the target,
/// [CorsAndHostFilter] applies the port's [WebPolicy], and [HttpRouter] maps a [Request] to the handler that produces
/// its [Response]. The endpoints are in `http.ops`, `http.json` and `peer.api`.
///
/// A connection handles one request at a time, on its event loop, so responses keep the order of the requests
/// ([HttpPipeliningHandler]).
@NullMarked
package dev.cetera.http;

import org.jspecify.annotations.NullMarked;
