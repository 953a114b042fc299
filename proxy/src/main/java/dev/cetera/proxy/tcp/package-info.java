/// `cetera gateway`: forwards TCP connections to the members of a cluster.
@NullMarked
package dev.cetera.proxy.tcp;

import org.jspecify.annotations.NullMarked;
