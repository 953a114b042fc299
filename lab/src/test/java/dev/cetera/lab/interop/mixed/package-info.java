/// Tests of Cetera as a member of clusters of etcd 3.4 to 3.7, beside the real programs that `bin/reference` installs.
///
/// [MixedCluster] keeps a cluster under constant writes and verifies it at the end. [Releases] selects the releases
/// and variants that run.
@NullMarked
package dev.cetera.lab.interop.mixed;

import org.jspecify.annotations.NullMarked;
