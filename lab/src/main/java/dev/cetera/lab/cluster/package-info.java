/// Runs real server processes on free ports, each with its own directory. A [Program] is the executable to start. A
/// [Member] is one process, which can be stopped, killed, suspended and restarted; restarting it with another program
/// is an upgrade.
///
/// A [Cluster] is a group of members. [Writers] and [VerifyingWatcher] use it continuously and report at the end
/// whether all guarantees held.
///
/// The package terminates only processes that it started, each by its process ID.
@NullMarked
package dev.cetera.lab.cluster;

import org.jspecify.annotations.NullMarked;
