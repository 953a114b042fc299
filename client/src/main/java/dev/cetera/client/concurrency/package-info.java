/// Coordination recipes built on keys and leases.
///
/// - [Coordinator] provides [FencedLock], [LeaderLatch], [DistributedSemaphore] and [DistributedCounter], which recover
///   by themselves. Start there.
/// - [Session] is a lease that is kept alive.
/// - [Mutex], [ReadWriteMutex] and [Election] are queues of keys that belong to sessions. Internally, [WaiterKey] is an
///   entry in such a [WaiterQueue], and [WaiterLeases] invalidates late requests for one.
/// - [Barrier] and [DoubleBarrier] synchronize processes; [DistributedQueue] and [PriorityQueue] pass values between
///   them.
/// - [Stm] runs a function as a transaction.
///
/// The key layout is that of etcd's Go client, so Java and Go programs can share the same keys.
@NullMarked
package dev.cetera.client.concurrency;

import org.jspecify.annotations.NullMarked;
