/// The server program: runs a member or a proxy as a process. Start at [Main].
///
/// Everything that affects the whole process is here: subcommands, signals, exit codes, the setup of the server
/// log, and notifications to systemd. This is the only package that knows both the member and the proxies.
@NullMarked
package dev.cetera.launcher;

import org.jspecify.annotations.NullMarked;
