/// What the services of the gRPC proxy share: credentials, key namespaces and calls to the members.
@NullMarked
package dev.cetera.proxy.grpc.call;

import org.jspecify.annotations.NullMarked;
