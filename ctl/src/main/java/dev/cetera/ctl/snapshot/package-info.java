/// Offline operations on snapshot files. [SnapshotStatus] inspects a snapshot, and [Restore] creates a data directory
/// from one. Neither needs a running member, and both accept files from Cetera and from etcd.
@NullMarked
package dev.cetera.ctl.snapshot;

import org.jspecify.annotations.NullMarked;
