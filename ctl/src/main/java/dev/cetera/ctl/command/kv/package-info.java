/// The commands for keys, transactions, watches, leases and mirroring.
///
/// Start with [KeyCommands]. It shares [KeyRequests] with [TxnCommand], so a request has the same syntax on the command
/// line and in a transaction. Output and exit codes match etcdctl's.
@NullMarked
package dev.cetera.ctl.command.kv;

import org.jspecify.annotations.NullMarked;
