/// Snapshot files: the v2 store at one log index, in etcd's `.snap` format. The package also receives the databases
/// that accompany other members' snapshots, from the first byte to a durable file under its final name.
/// [PartialTransfers] keeps those that can be resumed.
@NullMarked
package dev.cetera.snap;

import org.jspecify.annotations.NullMarked;
