/// Tests of the comparison with etcd under faults.
@NullMarked
package dev.cetera.lab.failover;

import org.jspecify.annotations.NullMarked;
