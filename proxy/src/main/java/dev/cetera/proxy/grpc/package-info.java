/// `cetera grpc-proxy`: serves the gRPC API on behalf of a cluster, with a range cache and lease coalescing.
///
/// It differs from etcd's in these harmless ways:
///
/// - A cached range expires. etcd's cache has no age limit.
/// - A shared watch serves one token. etcd runs it under the token of its first watcher.
/// - A slow watcher catches up. In etcd it loses its stream.
/// - A progress request gets a response if the member sends one. etcd ignores it, or ends the proxy.
@NullMarked
package dev.cetera.proxy.grpc;

import org.jspecify.annotations.NullMarked;
