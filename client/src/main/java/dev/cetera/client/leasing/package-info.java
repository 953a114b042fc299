/// A cache of single keys that is never stale, provided that all writers use a leasing client with the same prefix.
///
/// A client that reads a key through [Leasing] becomes its owner. Ownership is recorded in a *leasing key*, which is
/// the prefix followed by the key and is attached to the owner's lease. While the leasing key exists, only the owner
/// writes the key, so the owner can serve reads from its cache. Any other writer puts `REVOKE` into the leasing key and
/// waits until the owner has evicted the key and deleted the leasing key. Key names and values are those of etcd's Go
/// client, so Java and Go programs can share a prefix.
///
/// Internally, [LeasingKV] handles reads and [GuardedWrite] handles writes. [LeaseCache] is the cache; [LeasingSession]
/// holds the lease that it depends on and the watch for revocation requests.
@NullMarked
package dev.cetera.client.leasing;

import org.jspecify.annotations.NullMarked;
