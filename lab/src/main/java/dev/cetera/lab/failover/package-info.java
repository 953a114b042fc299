/// Shows what clients notice of a fault. [FailoverCommand] measures times for etcd's Go client, and [CheckCommand]
/// compares the outcomes for many clients with those that etcd gives them.
@NullMarked
package dev.cetera.lab.failover;

import org.jspecify.annotations.NullMarked;
