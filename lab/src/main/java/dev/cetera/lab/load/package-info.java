/// The load generator, which measures a server's throughput, latency distribution and resource use.
///
/// Start at [Bench], the command. A [Workload] defines the requests. Its [Load] runs a number of clients, each with one
/// request in flight, and the [Meter] counts and times the responses. A [Trial] runs one load against one server and
/// produces a [Result]; [Report] and [Plot] present the results.
///
/// There are three more commands. [Idle] measures the resource use of an idle cluster, and [Footprint] that of one
/// member that holds a [Dataset]. [Pauses] measures the latency of [Probes] during expensive server operations or
/// [ConnectionFloods].
///
/// The server and the generator share a machine, so the generator is designed to be cheap: requests are byte templates
/// in which only the key changes ([Template]), responses are measured but not decoded, and everything runs on the
/// transport's threads.
@NullMarked
package dev.cetera.lab.load;

import org.jspecify.annotations.NullMarked;
