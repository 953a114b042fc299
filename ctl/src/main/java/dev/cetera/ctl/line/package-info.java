/// Command-line parsing, compatible with etcdctl's.
///
/// Start with [CommandLine], which resolves arguments against a tree of [Command]s and their [Flag]s. [Help] and
/// [Completion] are generated from the same tree. Invalid command lines are rejected with etcdctl's messages.
@NullMarked
package dev.cetera.ctl.line;

import org.jspecify.annotations.NullMarked;
