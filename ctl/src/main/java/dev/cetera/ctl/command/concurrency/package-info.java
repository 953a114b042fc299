/// The `lock` and `elect` commands. Start with [LockCommand]; [ElectCommand] has the same structure. Both handle
/// signals so that they can release the lock or resign before the process exits.
@NullMarked
package dev.cetera.ctl.command.concurrency;

import org.jspecify.annotations.NullMarked;
