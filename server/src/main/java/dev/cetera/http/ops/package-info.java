/// The operational HTTP endpoints: health, probes, version, log level, debug variables and profiles.
///
/// Start with [OpsRoutes], which builds the routing tables. Handlers are shared by all connections and must not block
/// an event loop.
@NullMarked
package dev.cetera.http.ops;

import org.jspecify.annotations.NullMarked;
