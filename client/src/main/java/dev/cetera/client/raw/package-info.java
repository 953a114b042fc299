/// Calls with gRPC messages on the client's connections, for `ceteractl` and the gRPC proxy. Start at [RawClient].
///
/// Supported for Cetera's own modules, and not exported to applications.
@NullMarked
package dev.cetera.client.raw;

import org.jspecify.annotations.NullMarked;
