package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.UsageException;
import dev.cetera.ctl.print.KeyPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InputLines;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoSpace;
import java.io.IOException;
import java.util.List;

/// The `txn` command. It reads three blocks from standard input, each ended by an empty line: the comparisons, the
/// success requests and the failure requests. Text that would be ignored fails the command before it sends anything.
/// An error names the line but does not quote it, because it may hold a secret.
public final class TxnCommand {
    public static final Command<Session> TXN = Command.of(
            "txn [options]",
            "Runs a transaction read from standard input",
            TxnCommand::run,
            Flag.bool("interactive", false, "prompt for each part of the transaction")
                    .withShorthand("i"));

    private static final Command<Session> REQUESTS = Command.group(
            "",
            "",
            List.of(),
            List.of(
                    request("get", KeyRequests.GET),
                    request("put", KeyRequests.PUT),
                    request("del", KeyRequests.DELETE)));

    private static final String EXPECTED_REQUEST = "expected get, put or del, and a key";
    private static final String INVALID_FLAG =
            "unknown or invalid flag; put -- before a key or value that starts with -";

    private TxnCommand() {}

    private static Command<Session> request(String name, Flag... flags) {
        return Command.of(name, "", session -> {}, flags);
    }

    private interface LineHandler {
        void handle(String line) throws CommandException, IOException;
    }

    private static void run(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "txn command does not accept argument.");
        var _ = session.rpc();
        var in = new InputLines(session.terminal());
        var txn = TxnRequest.newBuilder();
        prompt(session, "compares:");
        readBlock(session, in, line -> txn.addCompare(CompareParser.parse(line)));
        prompt(session, "success requests (get, put, del):");
        readBlock(session, in, line -> txn.addSuccess(request(line)));
        prompt(session, "failure requests (get, put, del):");
        readBlock(session, in, line -> txn.addFailure(request(line)));
        if (in.pendingText() != null) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT,
                    "line " + in.number() + ": the text after the third part would be ignored; each empty line ends a"
                            + " part, and each transaction needs a command of its own");
        }
        var response = session.awaitOnce(KVGrpc.getTxnMethod(), txn.build());
        session.print(KeyPrinter.txn(response, session.outputRelease()));
    }

    private static void prompt(Session session, String text) {
        if (session.flags().isTrue("interactive")) {
            session.println(text);
            session.terminal().out().flush();
        }
    }

    private static void readBlock(Session session, InputLines in, LineHandler handler)
            throws CommandException, IOException {
        while (true) {
            var rawLine = in.next();
            if (rawLine == null) {
                session.warn("The input ended early. A transaction has three parts (comparisons, success requests and"
                        + " failure requests), and each ends with an empty line.");
                throw new CommandException(ExitCode.INVALID_INPUT, "EOF");
            }
            if (GoSpace.trim(rawLine).isEmpty()) {
                return;
            }
            try {
                handler.handle(GoSpace.trim(rawLine));
            } catch (CommandException e) {
                throw new CommandException(e.exitCode(), "line " + in.number() + ": " + e.getMessage());
            }
        }
    }

    /// Parses one line of the success or failure requests.
    public static RequestOp request(String line) throws CommandException, IOException {
        var arguments = LineSplitter.split(line);
        if (arguments.size() < 2) {
            throw invalidRequest(EXPECTED_REQUEST);
        }
        CommandLine<Session> commandLine;
        try {
            commandLine = CommandLine.read(REQUESTS, arguments);
        } catch (CommandLine.NoSuchCommandException e) {
            throw invalidRequest(EXPECTED_REQUEST);
        } catch (UsageException e) {
            throw invalidRequest(INVALID_FLAG);
        }
        if (commandLine.action() == CommandLine.Action.HELP) {
            throw invalidRequest(INVALID_FLAG);
        }
        var op = RequestOp.newBuilder();
        switch (commandLine.command().name()) {
            case "get" -> op.setRequestRange(KeyRequests.get(commandLine));
            case "put" -> op.setRequestPut(KeyRequests.put(commandLine, () -> ByteString.EMPTY));
            case "del" -> op.setRequestDeleteRange(KeyRequests.delete(commandLine));
            default -> throw invalidRequest(EXPECTED_REQUEST);
        }
        return op.build();
    }

    private static CommandException invalidRequest(String reason) {
        return new CommandException(ExitCode.INVALID_INPUT, "invalid txn request: " + reason);
    }
}
