/// The v2 commands of etcdctl 3.3, which `ETCDCTL_API=2` selects. Start at [V2Ctl].
///
/// A command gets a [V2Session], which reads the global flags and provides a [V2Client] for the HTTP API. Outputs,
/// error texts and exit codes are etcdctl's, because scripts depend on them.
@NullMarked
package dev.cetera.ctl.v2;

import org.jspecify.annotations.NullMarked;
