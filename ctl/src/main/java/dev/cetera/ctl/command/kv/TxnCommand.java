package dev.cetera.ctl.command.kv;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.UsageException;
import dev.cetera.ctl.print.KeyPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.RawText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// The `txn` command. It reads three blocks from standard input, each ended by an empty line: the comparisons, the
/// success requests and the failure requests.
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
        var in = new BufferedReader(new InputStreamReader(session.terminal().in(), StandardCharsets.ISO_8859_1));
        var txn = TxnRequest.newBuilder();
        prompt(session, "compares:");
        readBlock(session, in, line -> txn.addCompare(CompareParser.parse(line)));
        prompt(session, "success requests (get, put, del):");
        readBlock(session, in, line -> txn.addSuccess(request(line)));
        prompt(session, "failure requests (get, put, del):");
        readBlock(session, in, line -> txn.addFailure(request(line)));
        var response = session.call(KVGrpc.getTxnMethod(), txn.build(), RetryPolicy.IF_NOT_SENT, null, ExitCode.ERROR);
        session.print(KeyPrinter.txn(response, session.outputRelease()));
    }

    private static void prompt(Session session, String text) {
        if (session.flags().isTrue("interactive")) {
            session.println(text);
            session.terminal().out().flush();
        }
    }

    private static void readBlock(Session session, BufferedReader in, LineHandler handler)
            throws CommandException, IOException {
        while (true) {
            var rawLine = in.readLine();
            if (rawLine == null) {
                session.warn("The input ended early. A transaction has three parts (comparisons, success requests and"
                        + " failure requests), and each ends with an empty line.");
                throw new CommandException(ExitCode.INVALID_INPUT, "EOF");
            }
            var line = RawText.ofLatin1(rawLine);
            if (line.isBlank()) {
                return;
            }
            handler.handle(line.strip());
        }
    }

    /// Parses one line of the success or failure requests.
    public static RequestOp request(String line) throws CommandException, IOException {
        var arguments = LineSplitter.split(line);
        if (arguments.size() < 2) {
            throw new CommandException(ExitCode.INVALID_INPUT, "invalid txn compare request: " + line);
        }
        CommandLine<Session> commandLine;
        try {
            commandLine = CommandLine.read(REQUESTS, arguments);
        } catch (UsageException | CommandLine.NoSuchCommandException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, "invalid txn request: " + line);
        }
        var op = RequestOp.newBuilder();
        switch (commandLine.command().name()) {
            case "get" -> op.setRequestRange(KeyRequests.get(commandLine));
            case "put" -> op.setRequestPut(KeyRequests.put(commandLine, InputStream.nullInputStream()));
            case "del" -> op.setRequestDeleteRange(KeyRequests.delete(commandLine));
            default -> throw new CommandException(ExitCode.INVALID_INPUT, "invalid txn request: " + line);
        }
        return op.build();
    }
}
