/// The commands that work on a member's storage: [SnapshotCommands], [DefragCommand] and [MigrateCommand]. Those that
/// modify a data directory require its member to be stopped.
@NullMarked
package dev.cetera.ctl.command.storage;

import org.jspecify.annotations.NullMarked;
