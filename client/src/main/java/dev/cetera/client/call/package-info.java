/// The settings, streams and failures of calls with gRPC messages. The client's API and `client.raw` both use them.
///
/// Supported for Cetera's own modules, and not exported to applications.
@NullMarked
package dev.cetera.client.call;

import org.jspecify.annotations.NullMarked;
