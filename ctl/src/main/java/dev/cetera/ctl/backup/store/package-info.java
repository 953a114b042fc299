/// Where backups and snapshots are kept: an [ObjectStore] in a directory or in S3, with [Encryption] around either.
///
/// Only `Age` and the `S3` classes refer to their libraries, which the launchers put on the class path for the `backup`
/// and `snapshot` commands alone.
@NullMarked
package dev.cetera.ctl.backup.store;

import org.jspecify.annotations.NullMarked;
