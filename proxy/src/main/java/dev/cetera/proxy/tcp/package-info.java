/// `cetera gateway`: forwards TCP connections to the members of a cluster.
///
/// It differs from etcd's in these harmless ways:
///
/// - If all endpoints have failed, it tries them anyway. etcd refuses clients until the delay has passed.
/// - It resolves an endpoint at each dial. etcd exits if one does not resolve.
@NullMarked
package dev.cetera.proxy.tcp;

import org.jspecify.annotations.NullMarked;
