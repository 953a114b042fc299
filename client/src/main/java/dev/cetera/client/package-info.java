/// The etcd client. Start at [Client], which has one accessor per service: [KV], [Watch], [Lease], [Cluster],
/// [Maintenance], [Auth], [LockService] and [ElectionService].
///
/// Services are immutable, and their methods block until the response arrives. `async()` returns the same operations
/// with futures, and `within(Duration)` returns a view with a timeout. An interrupt cancels a call. So does completing
/// its future with `cancel` or `orTimeout`; completing a future derived from it, with `thenApply` or a similar method,
/// does not.
///
/// [Key] and [Value] are byte strings, and [KeyRange] selects keys. Options are small records with `with…` methods.
/// [Op] and [Txn] represent operations as values. Failures are reported as an [EtcdException].
///
/// A request is retried only if it is idempotent or was definitely not sent. A write whose response was lost fails, and
/// [EtcdException#fate] reports its outcome as unknown.
@NullMarked
package dev.cetera.client;

import org.jspecify.annotations.NullMarked;
