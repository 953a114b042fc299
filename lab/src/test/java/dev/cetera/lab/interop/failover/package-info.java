/// What clients and probes see of a member that fails, stops or starts.
@NullMarked
package dev.cetera.lab.interop.failover;

import org.jspecify.annotations.NullMarked;
