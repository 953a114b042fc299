/// The KV, Lease, Cluster, Auth, Maintenance and Health gRPC services, on top of a [dev.cetera.node.Node].
///
/// Start with [Services], which registers every method with its interceptors, then read [KvService]. [RequestValidator]
/// and [TxnKeyValidator] reject invalid requests before they reach the node, in etcd's order and with etcd's errors.
///
/// Handlers run on event loops and must not block. [RangeStream] and [SnapshotStream] produce data only as fast as the
/// client reads it.
@NullMarked
package dev.cetera.rpc.service;

import org.jspecify.annotations.NullMarked;
