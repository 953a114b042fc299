/// The commands for authentication and permissions: [AuthCommands], [UserCommands] and [RoleCommands]. Their output and
/// exit codes match etcdctl's.
@NullMarked
package dev.cetera.ctl.command.auth;

import org.jspecify.annotations.NullMarked;
