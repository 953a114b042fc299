package dev.cetera.ctl.command;

import dev.cetera.ctl.command.auth.AuthCommands;
import dev.cetera.ctl.command.auth.RoleCommands;
import dev.cetera.ctl.command.auth.UserCommands;
import dev.cetera.ctl.command.cluster.CaCommands;
import dev.cetera.ctl.command.cluster.CheckCommands;
import dev.cetera.ctl.command.cluster.ClusterCommands;
import dev.cetera.ctl.command.cluster.DowngradeCommands;
import dev.cetera.ctl.command.cluster.EndpointCommands;
import dev.cetera.ctl.command.cluster.MaintenanceCommands;
import dev.cetera.ctl.command.cluster.MemberCommands;
import dev.cetera.ctl.command.concurrency.ElectCommand;
import dev.cetera.ctl.command.concurrency.LockCommand;
import dev.cetera.ctl.command.kv.KeyCommands;
import dev.cetera.ctl.command.kv.LeaseCommands;
import dev.cetera.ctl.command.kv.MirrorCommand;
import dev.cetera.ctl.command.kv.TxnCommand;
import dev.cetera.ctl.command.kv.WatchCommand;
import dev.cetera.ctl.command.service.ServiceCommands;
import dev.cetera.ctl.command.storage.BackupCommands;
import dev.cetera.ctl.command.storage.DefragCommand;
import dev.cetera.ctl.command.storage.MigrateCommand;
import dev.cetera.ctl.command.storage.PastCommands;
import dev.cetera.ctl.command.storage.SnapshotCommands;
import dev.cetera.ctl.command.storage.V2StoreCheckCommand;
import dev.cetera.ctl.command.transfer.TransferCommands;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Help;
import dev.cetera.ctl.session.GlobalFlags;
import dev.cetera.ctl.session.Session;
import java.util.List;

/// The command tree of `ceteractl`.
public final class Commands {
    public static final String PROGRAM = "ceteractl";

    /// The `help` command. Its action is empty because `Ctl` prints the help itself.
    public static final Command<Session> HELP =
            Command.of("help [command] ", "Shows help for a command", session -> {});

    public static final Command<Session> ROOT = Command.group(
            PROGRAM,
            "A command-line client for Cetera and etcd (v3 API).",
            GlobalFlags.ALL,
            List.of(
                    KeyCommands.GET,
                    KeyCommands.PUT,
                    KeyCommands.DELETE,
                    TxnCommand.TXN,
                    KeyCommands.COMPACTION,
                    MaintenanceCommands.ALARM,
                    DefragCommand.DEFRAG,
                    EndpointCommands.ENDPOINT,
                    MaintenanceCommands.MOVE_LEADER,
                    WatchCommand.WATCH,
                    VersionCommand.COMMAND,
                    LeaseCommands.LEASE,
                    MemberCommands.MEMBER,
                    SnapshotCommands.SNAPSHOT,
                    BackupCommands.BACKUP,
                    PastCommands.HISTORY,
                    PastCommands.SPACE,
                    TransferCommands.EXPORT,
                    TransferCommands.DIFF,
                    TransferCommands.IMPORT,
                    MirrorCommand.MAKE_MIRROR,
                    MigrateCommand.MIGRATE,
                    LockCommand.LOCK,
                    ElectCommand.ELECT,
                    ConsoleCommand.CONSOLE,
                    AuthCommands.AUTH,
                    UserCommands.USER,
                    RoleCommands.ROLE,
                    CheckCommands.group(V2StoreCheckCommand.V2STORE),
                    DowngradeCommands.DOWNGRADE,
                    ClusterCommands.CLUSTER,
                    ClusterCommands.TOP,
                    ServiceCommands.SERVICE,
                    CaCommands.CA,
                    SnapshotCommands.HASHKV,
                    Command.of(
                            "options",
                            "Lists the global flags",
                            session -> session.terminal().out().print(Help.globalOptions(GlobalFlags.ALL))),
                    CompletionCommand.COMPLETION,
                    HELP));

    private Commands() {}
}
