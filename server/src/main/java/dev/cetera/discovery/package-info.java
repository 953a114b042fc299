/// Finds the initial members of a new cluster. Start at [Discovery].
///
/// [SrvDiscovery] reads them from DNS. [Rendezvous] registers with a discovery service and waits for the others;
/// [V2Registry] and [V3Registry] are the two protocols of such a service, and [V3Connection] carries the
/// latter. Nothing here writes to the data directory.
@NullMarked
package dev.cetera.discovery;

import org.jspecify.annotations.NullMarked;
