package dev.cetera.ctl.command.concurrency;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Election;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.KeyPrinter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.ProtoMessages;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.Signals;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// The `elect` command, which campaigns in an election until a signal arrives, or observes it.
public final class ElectCommand {
    public static final Command<Session> ELECT = Command.of(
            "elect <election-name> [proposal]",
            "Campaigns in an election, or observes it",
            ElectCommand::run,
            Flag.bool("listen", false, "print each leader instead of campaigning")
                    .withShorthand("l"));

    private ElectCommand() {}

    private static void run(Session session) throws CommandException, IOException, InterruptedException {
        int count = session.args().size();
        session.require(
                count == 1 || count == 2, "elect takes one election name argument and an optional proposal argument.");
        boolean listen = session.flags().isTrue("listen");
        session.require(count == 2 || listen, "no proposal argument but -l not set");
        session.require(count == 1 || !listen, "proposal given but -l is set");
        var election = new Election(session.arg(0));
        try {
            if (listen) {
                observe(session, election);
            } else {
                var proposal = Session.bytes(session.args().get(1));
                campaign(session, election, Value.of(proposal.asReadOnlyByteBuffer()));
            }
        } catch (EtcdException e) {
            throw new CommandException(ExitCode.ERROR, RpcException.goMessage(e));
        }
    }

    private static void campaign(Session session, Election election, Value proposal)
            throws CommandException, IOException, InterruptedException {
        var _ = session.target(); // may prompt for a password, and a terminal read is not interruptible
        // Handle signals from the first step on. Otherwise a newly granted lease would outlive the process.
        try (var _ = Signals.withGracePeriod();
                var leaseSession = InterruptibleWait.interruptibly(
                        () -> dev.cetera.client.concurrency.Session.open(session.client()))) {
            var leadership = InterruptibleWait.interruptibly(() -> election.campaign(leaseSession, proposal));
            var request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFrom(leadership.key().buffer()))
                    .build();
            session.print(KeyPrinter.range(session.awaitIdempotent(KVGrpc.getRangeMethod(), request)));
            switch (InterruptibleWait.untilSignalOr(leadership.lost())) {
                case SIGNAL -> leadership.resign();
                case COMPLETED -> throw new CommandException(ExitCode.ERROR, "elect: session expired");
            }
        }
    }

    private static void observe(Session session, Election election) throws CommandException, IOException {
        Signals.stopIgnoringInterrupts();
        // Leaders are printed on other threads, so a failure must be passed to the command's thread.
        var printFailure = new CompletableFuture<CommandException>();
        try (var observation =
                election.observe(session.client(), leader -> printLeader(session, leader, printFailure))) {
            if (InterruptibleWait.untilSignalOr(CompletableFuture.anyOf(observation.ended(), printFailure))
                    == InterruptibleWait.Reason.COMPLETED) {
                throw printFailure.getNow(new CommandException(ExitCode.ERROR, "elect: observer lost"));
            }
        }
    }

    private static void printLeader(
            Session session, KeyValue leader, CompletableFuture<CommandException> printFailure) {
        var response = RangeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(leader.modRevision()))
                .addKvs(ProtoMessages.keyValue(leader))
                .build();
        try {
            session.print(KeyPrinter.range(response));
        } catch (CommandException e) {
            printFailure.complete(e);
        }
    }
}
