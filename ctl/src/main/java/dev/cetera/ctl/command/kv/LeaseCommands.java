package dev.cetera.ctl.command.kv;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Lease;
import dev.cetera.client.LeaseListener;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.print.HexIds;
import dev.cetera.ctl.print.LeasePrinter;
import dev.cetera.ctl.rpc.Countdown;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.ProtoMessages;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;

/// The `lease` commands.
public final class LeaseCommands {
    private static final Duration FIRST_RESPONSE_TIMEOUT = Duration.ofSeconds(5);

    public static final Command<Session> LEASE = Command.group(
            "lease <subcommand>",
            "Manages leases",
            List.of(),
            List.of(
                    Command.of("grant <ttl>", "Creates a lease with a TTL in seconds", LeaseCommands::grant),
                    Command.of("revoke <leaseID>", "Revokes a lease and deletes its keys", LeaseCommands::revoke),
                    Command.of(
                            "timetolive <leaseID> [options]",
                            "Shows a lease's granted and remaining TTL",
                            LeaseCommands::timeToLive,
                            Flag.bool("keys", false, "also list the lease's keys")),
                    Command.of("list", "Prints the ID of every active lease", LeaseCommands::list),
                    Command.of(
                            "keep-alive [options] <leaseID>",
                            "Renews a lease until interrupted",
                            LeaseCommands::keepAlive,
                            Flag.bool("once", false, "renew the lease once and exit"))));

    private LeaseCommands() {}

    private static void grant(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "lease grant command needs TTL argument.");
        long ttl = Session.parseNumber(session.arg(0), ExitCode.BAD_ARGUMENTS, "bad TTL (", ")", 10);
        try {
            var request = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
            session.print(LeasePrinter.grant(session.callOnce(LeaseGrpc.getLeaseGrantMethod(), request)));
        } catch (CommandException e) {
            throw wrapError("failed to grant lease (", e);
        }
    }

    private static void revoke(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "lease revoke command needs 1 argument");
        long id = parseLeaseId(session.arg(0));
        try {
            var request = LeaseRevokeRequest.newBuilder().setID(id).build();
            session.print(LeasePrinter.revoke(id, session.callOnce(LeaseGrpc.getLeaseRevokeMethod(), request)));
        } catch (CommandException e) {
            throw wrapError("failed to revoke lease (", e);
        }
    }

    /// Wraps a server error in etcdctl's description of the operation, which scripts match.
    private static CommandException wrapError(String prefix, CommandException failure) {
        return failure.exitCode() == ExitCode.ERROR
                ? new CommandException(ExitCode.ERROR, prefix + failure.getMessage() + ")\n")
                : failure;
    }

    private static void timeToLive(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "lease timetolive command needs lease ID as argument");
        boolean showKeys = session.flags().isTrue("keys");
        var request = LeaseTimeToLiveRequest.newBuilder()
                .setID(parseLeaseId(session.arg(0)))
                .setKeys(showKeys)
                .build();
        var response = session.call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                request,
                RetryPolicy.ALWAYS,
                session.optionalTimeout(session.timeout()),
                ExitCode.BAD_CONNECTION);
        session.print(LeasePrinter.timeToLive(response, showKeys ? LeasePrinter.Keys.SHOWN : LeasePrinter.Keys.HIDDEN));
    }

    private static void list(Session session) throws CommandException, IOException {
        SurplusArguments.reject(session.line(), 0);
        var response = session.call(
                LeaseGrpc.getLeaseLeasesMethod(),
                LeaseLeasesRequest.getDefaultInstance(),
                RetryPolicy.ALWAYS,
                session.optionalTimeout(session.timeout()),
                ExitCode.BAD_CONNECTION);
        session.print(LeasePrinter.list(response));
    }

    private static void keepAlive(Session session) throws Exception {
        session.require(session.args().size() == 1, "lease keep-alive command needs lease ID as argument");
        long id = parseLeaseId(session.arg(0));
        var leases = session.client().lease();
        if (session.flags().isTrue("once")) {
            renewOnce(session, leases, id);
            return;
        }
        if (awaitFirstResponse(session, leases, id)) {
            printRenewals(session, leases, id);
        }
        if (session.format() == Format.SIMPLE) {
            session.println("lease " + HexIds.lease(id) + " expired or revoked.");
        }
    }

    private static void renewOnce(Session session, Lease leases, long id) throws CommandException {
        try {
            var renewal = Rpc.awaitWithin(leases.async().keepAliveOnce(id), session.optionalTimeout(session.timeout()));
            session.print(LeasePrinter.keepAlive(toProto(renewal)));
        } catch (EtcdException e) {
            throw new CommandException(ExitCode.BAD_CONNECTION, RpcException.goMessage(e));
        } catch (RpcException e) {
            throw new CommandException(ExitCode.BAD_CONNECTION, e.getMessage());
        }
    }

    /// Returns whether a member responds to a renewal in time. The client library's limit for the first renewal would
    /// include this process's start. etcdctl's limit is one second more than the dial timeout.
    private static boolean awaitFirstResponse(Session session, Lease leases, long id) throws InterruptedException {
        var limit = session.flags().duration("dial-timeout").plusSeconds(1);
        var countdown = new Countdown(limit.compareTo(FIRST_RESPONSE_TIMEOUT) > 0 ? limit : FIRST_RESPONSE_TIMEOUT);
        try {
            var _ = countdown.await(leases.async().keepAliveOnce(id));
            return true;
        } catch (ExecutionException _) {
            return true; // the renewals that follow decide whether the lease is lost
        } catch (TimeoutException _) {
            return false;
        }
    }

    private static void printRenewals(Session session, Lease leases, long id)
            throws CommandException, InterruptedException {
        var events = new LinkedBlockingQueue<KeepAliveEvent>();
        var keepAlive = leases.keepAlive(id, new LeaseListener() {
            @Override
            public void onRenewed(Lease.KeepAliveResponse renewal) {
                events.add(() -> {
                    session.print(LeasePrinter.keepAlive(toProto(renewal)));
                    return LoopAction.CONTINUE;
                });
            }

            @Override
            public void onLost(EtcdException cause) {
                events.add(() -> LoopAction.STOP);
            }
        });
        session.onClose(keepAlive::close);
        while (events.take().run() == LoopAction.CONTINUE) {
            // each iteration prints one renewal
        }
    }

    /// Whether the keep-alive loop continues after an event.
    private enum LoopAction {
        CONTINUE,
        STOP
    }

    /// A keep-alive event, to be handled on the command's thread.
    private interface KeepAliveEvent {
        LoopAction run() throws CommandException;
    }

    private static LeaseKeepAliveResponse toProto(Lease.KeepAliveResponse renewal) {
        return LeaseKeepAliveResponse.newBuilder()
                .setHeader(ProtoMessages.header(renewal.header()))
                .setID(renewal.id())
                .setTTL(renewal.ttl())
                .build();
    }

    private static long parseLeaseId(String text) throws CommandException {
        return Session.parseNumber(text, ExitCode.BAD_ARGUMENTS, "bad lease ID arg (", "), expecting ID in Hex", 16);
    }
}
