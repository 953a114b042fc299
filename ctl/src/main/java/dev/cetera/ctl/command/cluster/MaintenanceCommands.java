package dev.cetera.ctl.command.cluster;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.print.ClusterPrinter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.List;

/// The `alarm` and `move-leader` commands.
public final class MaintenanceCommands {
    public static final Command<Session> ALARM = Command.group(
            "alarm <subcommand>",
            "Lists and clears alarms",
            List.of(),
            List.of(
                    Command.of("disarm", "Clears all active alarms", MaintenanceCommands::disarm),
                    Command.of("list", "Shows the active alarms", MaintenanceCommands::listAlarms)));
    public static final Command<Session> MOVE_LEADER = Command.of(
            "move-leader <transferee-member-id>", "Makes another member the leader", MaintenanceCommands::moveLeader);

    private MaintenanceCommands() {}

    private static void listAlarms(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "alarm list command accepts no arguments");
        session.print(ClusterPrinter.alarms(activeAlarms(session)));
    }

    private static AlarmResponse activeAlarms(Session session) throws CommandException, IOException {
        return session.callIdempotent(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder().setAction(AlarmAction.GET).build());
    }

    private static void disarm(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "alarm disarm command accepts no arguments");
        var disarmed = AlarmResponse.newBuilder();
        for (var alarm : activeAlarms(session).getAlarmsList()) {
            var request = AlarmRequest.newBuilder()
                    .setAction(AlarmAction.DEACTIVATE)
                    .setMemberID(alarm.getMemberID())
                    .setAlarm(alarm.getAlarm())
                    .build();
            disarmed.addAllAlarms(session.callIdempotent(MaintenanceGrpc.getAlarmMethod(), request)
                    .getAlarmsList());
        }
        session.print(ClusterPrinter.alarms(disarmed.build()));
    }

    private static void moveLeader(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "move-leader command needs 1 argument");
        long transfereeId = MemberArgument.resolve(session, session.arg(0));
        var rpc = session.rpc();
        try {
            for (var endpoint : session.target().endpoints()) {
                var status = rpc.callAt(
                        endpoint,
                        MaintenanceGrpc.getStatusMethod(),
                        StatusRequest.getDefaultInstance(),
                        session.timeout());
                if (status.getLeader() == status.getHeader().getMemberId()) {
                    var request = MoveLeaderRequest.newBuilder()
                            .setTargetID(transfereeId)
                            .build();
                    var response =
                            rpc.callAt(endpoint, MaintenanceGrpc.getMoveLeaderMethod(), request, session.timeout());
                    session.print(ClusterPrinter.moveLeader(status.getLeader(), transfereeId, response));
                    return;
                }
            }
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        throw CommandException.badArguments("no leader endpoint given at ["
                + String.join(" ", session.target().endpoints()) + "]");
    }
}
