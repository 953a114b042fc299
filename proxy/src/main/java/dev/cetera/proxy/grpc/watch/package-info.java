/// Watch coalescing in the gRPC proxy. All state is confined to the thread of the [WatchCoalescer].
@NullMarked
package dev.cetera.proxy.grpc.watch;

import org.jspecify.annotations.NullMarked;
