/// The v2 proxy of `--proxy`: a reverse proxy for the HTTP APIs of a cluster.
///
/// It differs from etcd's in these harmless ways:
///
/// - If all endpoints have failed, it tries them anyway. etcd refuses clients until the delay has passed.
/// - A failed refresh keeps the endpoints, which etcd empties.
/// - The headers and events of a watch are relayed at once. etcd delays them.
/// - An endpoint that leads back to the proxy is skipped. etcd loops.
/// - A restart after `--discovery-fallback` starts the proxy. In etcd it fails.
@NullMarked
package dev.cetera.proxy.v2;

import org.jspecify.annotations.NullMarked;
