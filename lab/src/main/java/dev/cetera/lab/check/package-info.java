/// etcd's promises to its clients, each held against a recorded [dev.cetera.lab.history.History].
///
/// Each promise of etcd's documentation ("KV API guarantees", "Watch API guarantees", "Lease") has a class of
/// its own, named in the [Violation] that it throws. [Checks] runs all but the last three, which need to know
/// more than a history tells:
///
/// | promise | checker |
/// |---|---|
/// | atomicity, durability, strict serializability of the KV API | [StrictSerializability] |
/// | revisions, versions and terms count as they should | [RevisionAlgebra] |
/// | watch: filtered, ordered, unique, reliable, atomic, resumable, bookmarkable, exact | [WatchGuarantees] |
/// | leases end neither early nor late, nor come back | [LeaseRules] |
/// | users: nobody without a right is served, nobody with one is turned away | [AccessRules] |
/// | members with the same index hold the same data | [ReplicaConsistency] |
/// | a member's file holds what it should, and nothing more | [BackendInvariants] |
/// | while all is calm every call is answered | [Availability] |
///
/// [StrictSerializability] searches for an order of all operations in which every answer is right; what it
/// finds is a [Linearization], and against that the others are held. A violation carries the smallest history that
/// [HistoryShrinker] found to show it.
@NullMarked
package dev.cetera.lab.check;

import org.jspecify.annotations.NullMarked;
