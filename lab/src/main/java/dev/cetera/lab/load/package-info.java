/// The load generator, which measures a server's throughput, latency distribution and resource use.
///
/// A [Load] runs a number of clients, each with one request in flight, and the [Meter] counts and times the responses.
///
/// The commands measure one scenario each: [Footprint] and [Pauses].
///
/// The server and the generator share a machine, so the generator is designed to be cheap: requests are byte templates
/// in which only the key changes ([Template]), responses are measured but not decoded, and everything runs on the
/// transport's threads.
@NullMarked
package dev.cetera.lab.load;

import org.jspecify.annotations.NullMarked;
