package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Exec;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// `watch` and `exec-watch`. An instance is one sequence of long polls, each from the index after the last event.
/// Confined to the thread that runs the command.
final class WatchCommands {
    private static final Flag AFTER_INDEX = Flag.number("after-index", 0, "start after this index instead of now");
    private static final Flag RECURSIVE =
            Flag.bool("recursive", false, "include all keys below <key>").withShorthand("r");

    static final List<Command<V2Session>> COMMANDS = List.of(
            Command.of(
                    "watch <key>",
                    "print the next change of a key",
                    WatchCommands::watch,
                    Flag.bool("forever", false, "print all changes until interrupted")
                            .withShorthand("f"),
                    AFTER_INDEX,
                    RECURSIVE),
            Command.of(
                    "exec-watch <key> -- <command> [args...]",
                    "start a program for each change of a key",
                    WatchCommands::execWatch,
                    AFTER_INDEX,
                    RECURSIVE));

    private final V2Client client;
    private final V2Request request;
    private final boolean recursive;
    private long waitIndex;

    private WatchCommands(V2Session session, String key) throws IOException, InterruptedException {
        client = session.client();
        request = KeyCommands.request("GET", key).withKind(V2Request.Kind.WATCH);
        recursive = session.flags().isTrue("recursive");
        long afterIndex = session.flags().number("after-index");
        waitIndex = afterIndex == 0 ? 0 : afterIndex + 1;
    }

    private KeyResult next() throws ExitException, InterruptedException {
        var query = Map.of(
                "wait", "true", "waitIndex", Long.toUnsignedString(waitIndex), "recursive", String.valueOf(recursive));
        try {
            V2Response response;
            do {
                response = client.send(request.withQuery(query));
            } while (response.status() == 200 && response.body().isEmpty()); // the member ended the poll
            var result = KeyResult.of(response);
            waitIndex = result.node().modifiedIndex() + 1;
            return result;
        } catch (IOException e) {
            throw ExitException.error(ExitException.SERVER_ERROR, e);
        }
    }

    private static void watch(V2Session session) throws IOException, InterruptedException, CommandException {
        var watch = new WatchCommands(session, KeyCommands.key(session));
        session.untilSignal(() -> {
            while (true) {
                var event = watch.next();
                if (event.node().dir()) {
                    continue;
                }
                if (watch.recursive) {
                    session.println("[" + event.action() + "] " + event.node().key());
                }
                event.print(session);
                session.flush();
                if (!session.flags().isTrue("forever")) {
                    return true;
                }
            }
        });
    }

    /// Takes `KEY -- COMMAND...` or `COMMAND... KEY`.
    private static void execWatch(V2Session session) throws IOException, InterruptedException, CommandException {
        var _ = session.client();
        var args = session.arguments();
        boolean keyFirst = args.lastIndexOf("--") > 0;
        if (args.size() < (keyFirst ? 3 : 2)) {
            throw ExitException.badArguments("key and command to exec required");
        }
        var command = keyFirst ? args.subList(2, args.size()) : args.subList(0, args.size() - 1);
        var watch = new WatchCommands(session, keyFirst ? args.getFirst() : args.getLast());
        session.untilSignal(() -> {
            while (true) {
                var event = watch.next();
                if (event.node().dir()) {
                    session.terminal()
                            .err()
                            .println("Ignored dir " + event.node().key() + " change");
                } else {
                    var _ = Exec.start(command, environment(event));
                }
            }
        });
    }

    private static Map<String, String> environment(KeyResult event) throws IOException {
        var node = event.node();
        if ((node.key() + node.value()).contains("\0")) {
            throw new IOException("exec: environment variable contains NUL");
        }
        return Map.of(
                "ETCD_WATCH_ACTION", event.action(),
                "ETCD_WATCH_MODIFIED_INDEX", Long.toString(node.modifiedIndex()),
                "ETCD_WATCH_KEY", node.key(),
                "ETCD_WATCH_VALUE", node.value());
    }
}
