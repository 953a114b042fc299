/// `ceteractl`, which implements etcdctl on the JVM. The v2 commands are in [dev.cetera.ctl.v2].
///
/// [Main] is the entry point. Start reading at [Ctl], which performs one invocation: it parses the command line
/// ([dev.cetera.ctl.line]), runs the command ([dev.cetera.ctl.command]) in a session ([dev.cetera.ctl.session]), and
/// turns a failure into a message and an exit code. Responses are kept as received ([dev.cetera.ctl.rpc]) and printed
/// in the requested format ([dev.cetera.ctl.print]).
///
/// Results and exit codes match etcdctl's, because scripts depend on them.
@NullMarked
package dev.cetera.ctl;

import org.jspecify.annotations.NullMarked;
