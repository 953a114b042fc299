/// The commands that inspect and administer a running cluster: [MemberCommands], [EndpointCommands],
/// [MaintenanceCommands] and [CheckCommands]. Their output and exit codes match etcdctl's.
@NullMarked
package dev.cetera.ctl.command.cluster;

import org.jspecify.annotations.NullMarked;
