/// Measures what etcd's Go client notices when one member fails. Start at [FailoverCommand].
@NullMarked
package dev.cetera.lab.failover;

import org.jspecify.annotations.NullMarked;
