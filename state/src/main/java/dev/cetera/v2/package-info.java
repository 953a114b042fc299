/// The v2 store: the replicated key tree of etcd's v2 API. Start at [V2Store]. A member
/// needs it even without v2 clients: the membership and the cluster version are keys under `/0`, and the data of every
/// raft snapshot is this tree as JSON ([V2Json]).
///
/// Only log entries change the tree, so every member must compute the same indices and results. Key expiry is driven by
/// entries, not by a local clock.
///
/// The tree is immutable: a change copies the directories above its node and publishes a new root, so a read takes no
/// lock. The applier encodes the store for a snapshot, which delays other entries in proportion to its size.
@NullMarked
package dev.cetera.v2;

import org.jspecify.annotations.NullMarked;
