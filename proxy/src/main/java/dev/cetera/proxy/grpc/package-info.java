/// `cetera grpc-proxy`: serves the gRPC API on behalf of a cluster, with a range cache and lease coalescing.
@NullMarked
package dev.cetera.proxy.grpc;

import org.jspecify.annotations.NullMarked;
