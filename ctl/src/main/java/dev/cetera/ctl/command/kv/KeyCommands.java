package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.print.KeyPrinter;
import dev.cetera.ctl.print.Output;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.time.Duration;

/// The `get`, `put`, `del` and `compaction` commands.
public final class KeyCommands {
    public static final Command<Session> GET = Command.of(
            "get [options] <key> [range_end]", "Reads a key or a range of keys", KeyCommands::get, KeyRequests.GET);
    public static final Command<Session> PUT = Command.of(
                    "put [options] <key> <value> (<value> can also be given from stdin)",
                    "Sets the value of a key",
                    KeyCommands::put,
                    KeyRequests.PUT)
            .withDescription("""
                    Sets the value of a key.

                    If <value> is omitted and --ignore-value is not set, the value is read from standard input:

                    $ cat file | put <key>

                    A file that is partly read, as in a 'while read' loop, is refused. To store its rest:

                    $ cat | put <key>

                    A value that starts with '-' would be parsed as a flag. Put '--' before it:

                    $ put <key> -- <value>
                    $ put -- <key> <value>
                    """);
    public static final Command<Session> DELETE = Command.of(
            "del [options] <key> [range_end]",
            "Deletes a key, or the keys in [key, range_end)",
            KeyCommands::delete,
            KeyRequests.DELETE);
    public static final Command<Session> COMPACTION = Command.of(
            "compaction [options] <revision>",
            "Discards the history before a revision",
            KeyCommands::compact,
            Flag.bool("physical", false, "wait until the old revisions are removed from the backend"));

    private KeyCommands() {}

    private static void get(Session session) throws CommandException, IOException {
        if (session.has(Feature.CTL_REVISED_USAGE_ERRORS)) {
            session.require(
                    !session.args().isEmpty(),
                    "get command needs one argument as key and an optional argument as range_end");
        }
        var request = KeyRequests.get(session.line());
        session.require(
                !request.getCountOnly() || session.format() == Format.FIELDS,
                "--count-only is only for `--write-out=fields`");
        var response = session.flags().isTrue("stream")
                ? getStreamed(session, request)
                : session.callIdempotent(KVGrpc.getRangeMethod(), request);
        var out = session.out();
        if (session.flags().isTrue("print-value-only")) {
            session.require(session.format() == Format.SIMPLE, "print-value-only is only for `--write-out=simple`.");
            out = out.withMode(Output.KeyValueMode.VALUES);
        }
        session.print(KeyPrinter.range(response), out);
    }

    private static RangeResponse getStreamed(Session session, RangeRequest request)
            throws CommandException, IOException {
        var merged = RangeResponse.newBuilder();
        try {
            session.rpc()
                    .collect(KVGrpc.getRangeStreamMethod(), request, session.timeout())
                    .forEach(chunk -> merged.mergeFrom(chunk.getRangeResponse()));
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        return merged.build();
    }

    private static void put(Session session) throws CommandException, IOException {
        var request = KeyRequests.put(session.line(), () -> readValue(session.terminal()));
        session.print(KeyPrinter.put(session.callOnce(KVGrpc.getPutMethod(), request)));
    }

    private static ByteString readValue(Terminal terminal) throws CommandException, IOException {
        var objection = terminal.whyInputIsNoValue();
        if (objection.isPresent()) {
            throw CommandException.badArguments(objection.get());
        }
        // ByteString.readFrom reads past the first end of the input, so a terminal would need Ctrl-D twice.
        return ByteString.copyFrom(terminal.in().readAllBytes());
    }

    private static void delete(Session session) throws CommandException, IOException, InterruptedException {
        var request = KeyRequests.delete(session.line());
        if (session.args().size() > 1
                && !session.flags().isTrue("range")
                && session.has(Feature.CTL_RANGE_DELETE_WARNING)) {
            session.warn("Warning: Keys between " + GoStrconv.quote(request.getKey()) + " and "
                    + GoStrconv.quote(request.getRangeEnd())
                    + " will be deleted. Please interrupt the command within next 2 seconds to cancel."
                    + " You can provide `--range` flag to avoid the delay.");
            Thread.sleep(Duration.ofSeconds(2));
        }
        session.print(KeyPrinter.delete(session.callOnce(KVGrpc.getDeleteRangeMethod(), request)));
    }

    private static void compact(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "compaction command needs 1 argument.");
        long revision = Session.parseNumber(session.arg(0), ExitCode.ERROR, "", "", 10);
        var request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(session.flags().isTrue("physical"))
                .build();
        var _ = session.callOnce(KVGrpc.getCompactMethod(), request);
        session.println("compacted revision " + revision);
    }
}
