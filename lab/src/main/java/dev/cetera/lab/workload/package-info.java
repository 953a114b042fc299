/// Randomized clients whose calls and responses are recorded in a [dev.cetera.lab.history.History].
///
/// A [dev.cetera.lab.workload.Workload] comprises all clients. It depends only on the
/// [dev.cetera.lab.workload.Endpoints], the [dev.cetera.lab.workload.Scheduler] and the random source that it is given.
/// The same clients therefore run against real processes and in the simulator, where a seed always yields the same
/// history. A [dev.cetera.lab.workload.Profile] sets the number of clients and the operation mix.
///
/// Confined to the scheduler: a workload runs on one thread, or at least sequentially.
@NullMarked
package dev.cetera.lab.workload;

import org.jspecify.annotations.NullMarked;
