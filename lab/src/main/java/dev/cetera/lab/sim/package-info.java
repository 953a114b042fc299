/// Whole members in one thread, on disks, clocks, a network and an order of events that come from one seed.
///
/// [Simulation] runs random requests against a member ([dev.cetera.node.engine.Engine] on a `FakeDisk`), cuts its
/// power at any write or sync, starts it again and compares it with `Model`, a store that nobody has to
/// restart or to wait for: all that was acknowledged is there, nothing is there by halves, hash and revision
/// agree. [FileSimulation] does the like to a backend file alone, which is larger than any simulated member's.
///
/// [ClusterSimulation] does that to a cluster of any size. `EventQueue` is true time; each `Host` has a disk, a
/// clock and a pace of its own; the `Network` between members loses, delays, doubles and reorders. Clients are
/// a [dev.cetera.lab.workload.Workload]: they ask the gRPC services of the members (`SimServices`) through a
/// `SimChannel`, byte for byte, and calls break as calls do; what a member's port sends past gRPC goes by a
/// `SimStreamWriter`. `FaultSchedule` befall all of them, `Operators` look after the cluster meanwhile, `V2Clients` ask
/// for what members of etcd would pass on, and `BitFlips` damages disks. A defragmentation is a `SimThread`: a thread
/// that moves only when it is told to.
///
/// Two judges know nothing of each other. `Invariants` are looked at after every step, from outside: by the
/// messages that leave and by the logs as they stand on the disks (`LogView`); `ReferenceLog` is the one log that all
/// must agree on, with the state and the answers that follow from it; `WatchAuthProbes` watch with rights that end by
/// it, `AuthProbes` ask for what only some users may have, and `Backups` are opened. The other one only knows what
/// clients did and were told, and when leases ended, and has the checkers of [dev.cetera.lab.check] look at that
/// when all is over: in the end the troubles stop, and within a bounded time all must be well again, and nothing be
/// kept of what is over (`FinalChecks`). Some clusters are tried once more then, while nobody asks anything of them
/// (`QuiescentScenarios`), others by `LockScenario` for a lock. [InjectedBug] breaks a cluster on purpose, to see that
/// it is noticed.
///
/// `Seeds` runs many of them on all processors. A failing seed leaves `SimEvidence`, and says how to replay
/// it; one that does not end is found by `SeedWatchdog`.
@NullMarked
package dev.cetera.lab.sim;

import org.jspecify.annotations.NullMarked;
