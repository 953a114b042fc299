/// The environment in which a command runs: global flags, terminal, connections, signals and exit codes.
///
/// Start with [Session], which is confined to the command's thread and closes the connections that it opens. Commands
/// use the streams of a [Terminal] and report failure with a [CommandException], which carries an [ExitCode].
@NullMarked
package dev.cetera.ctl.session;

import org.jspecify.annotations.NullMarked;
