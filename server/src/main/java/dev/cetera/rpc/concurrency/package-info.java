/// Server-side locks and elections: etcd's `v3lockpb.Lock` and `v3electionpb.Election` services.
///
/// Start with [LockService] and [ElectionService]; both wait in a [QueueWaiter]. They use only the member's KV, watch
/// and lease services, which [InProcessClient] calls with the client's credentials, so they can do nothing that the
/// client could not do itself.
@NullMarked
package dev.cetera.rpc.concurrency;

import org.jspecify.annotations.NullMarked;
