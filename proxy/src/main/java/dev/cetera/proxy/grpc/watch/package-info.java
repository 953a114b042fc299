/// Watch coalescing in the gRPC proxy. All state is confined to the thread of the [WatchCoalescer].
///
/// The proxy asks members for whole watch responses and makes the fragments itself, so gRPC's message limit bounds
/// the events of one revision for every client.
@NullMarked
package dev.cetera.proxy.grpc.watch;

import org.jspecify.annotations.NullMarked;
