/// The command tree. Start with [Commands], which assembles the commands of the subpackages.
///
/// Every command runs with a [dev.cetera.ctl.session.Session] and reports failure by throwing a
/// [dev.cetera.ctl.session.CommandException] with etcdctl's exit code.
@NullMarked
package dev.cetera.ctl.command;

import org.jspecify.annotations.NullMarked;
