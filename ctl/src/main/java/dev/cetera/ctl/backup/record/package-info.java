/// Records a live cluster into a backup directory through the client API. [Recorder] owns the connections and threads,
/// and [Follower] decides what is committed and where the history has a gap.
@NullMarked
package dev.cetera.ctl.backup.record;

import org.jspecify.annotations.NullMarked;
