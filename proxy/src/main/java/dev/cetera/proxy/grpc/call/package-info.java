/// Classes shared by the services of the gRPC proxy: credentials, key namespaces and upstream calls.
@NullMarked
package dev.cetera.proxy.grpc.call;

import org.jspecify.annotations.NullMarked;
