/// Logging in etcd 3.3's text format or in the structured formats of later releases. Tools search these lines for fixed
/// texts, so messages that etcd also logs must match exactly.
///
/// Start at [Log], the server's logger, which has all of etcd's levels. Anything logged through `java.util.logging`
/// under one of etcd's package names, such as `etcdserver/membership`, appears in the same output. Only the server
/// program installs that output, with [Logs]; an embedding application keeps its own logging.
@NullMarked
package dev.cetera.logs;

import org.jspecify.annotations.NullMarked;
