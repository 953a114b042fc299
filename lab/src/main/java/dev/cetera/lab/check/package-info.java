/// Checks etcd's client guarantees against a recorded [dev.cetera.lab.history.History].
///
/// Each guarantee in etcd's documentation ("KV API guarantees", "Watch API guarantees", "Lease") has its own class,
/// which is named in the [Violation] it throws. [Checks] runs all but the last three, which need more information than
/// a history holds:
///
/// | guarantee | checker |
/// |---|---|
/// | atomicity, durability, strict serializability of the KV API | [StrictSerializability] |
/// | revisions, versions and terms advance correctly | [RevisionAlgebra] |
/// | watch: filtered, ordered, unique, reliable, atomic, resumable, bookmarkable, exact | [WatchGuarantees] |
/// | leases expire neither early nor late, and never reappear | [LeaseRules] |
/// | a request is served if and only if its user has permission | [AccessRules] |
/// | members with the same index hold the same data | [ReplicaConsistency] |
/// | a member's backend holds exactly what it should | [BackendInvariants] |
/// | every commit of a compaction leaves a valid backend | [CompactionRules] |
/// | every call gets a response while no fault is active | [Availability] |
///
/// [StrictSerializability] searches for an order of all operations in which every response is correct. The other
/// checkers use the resulting [Linearization]. A violation carries the smallest failing history that [HistoryShrinker]
/// found.
@NullMarked
package dev.cetera.lab.check;

import org.jspecify.annotations.NullMarked;
