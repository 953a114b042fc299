package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.V2CommandLine;
import dev.cetera.ctl.line.V2Help;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.disk.IoErrors;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/// Runs one v2 command line. Confined to one thread.
public final class V2Ctl {
    private static final Command<V2Session> ROOT = Command.group(
            "ceteractl",
            "The command line for the v2 API of Cetera and etcd",
            V2Session.FLAGS,
            Stream.of(
                            List.of(BackupCommand.COMMAND, ClusterHealthCommand.COMMAND),
                            KeyCommands.COMMANDS,
                            WatchCommands.COMMANDS,
                            List.of(MemberCommands.GROUP, UserCommands.GROUP, RoleCommands.GROUP, AuthCommands.GROUP))
                    .flatMap(List::stream)
                    .toList());

    private final Terminal terminal;

    public V2Ctl(Terminal terminal) {
        this.terminal = terminal;
    }

    /// Runs the command line and returns the exit code.
    public int run(List<String> arguments) {
        try {
            run(V2CommandLine.read(ROOT, arguments));
            return 0;
        } catch (V2CommandLine.BadFlagException e) {
            terminal.out().print("Incorrect Usage.\n\n" + V2Help.page(e.command()));
            return fail(ExitException.FAILURE, String.valueOf(e.getMessage()));
        } catch (ExitException e) {
            return fail(e.code(), String.valueOf(e.getMessage()));
        } catch (CommandException e) {
            return fail(e.code(), String.valueOf(e.getMessage()));
        } catch (IOException e) {
            return fail(ExitException.FAILURE, IoErrors.describe(e));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return ExitException.FAILURE;
        } catch (Exception e) {
            return fail(ExitException.FAILURE, e.toString());
        }
    }

    private void run(V2CommandLine<V2Session> line) throws Exception {
        var action = line.command().action();
        if (line.flags().isTrue(V2CommandLine.HELP.name())) {
            terminal.out().print(V2Help.page(line.command()));
        } else if (line.globals().isTrue("version")) {
            terminal.out().print("etcdctl version: " + Releases.OLDEST.text() + "\nAPI version: 2\n");
        } else if (action == null) {
            help(line.command(), line.arguments());
        } else {
            try (var session = new V2Session(line, terminal)) {
                action.run(session);
            }
        }
    }

    private void help(Command<V2Session> group, List<String> arguments) throws ExitException {
        var topic = group;
        boolean helpRequested = !arguments.isEmpty() && List.of("help", "h").contains(arguments.getFirst());
        for (var word : arguments.subList(helpRequested ? 1 : 0, arguments.size())) {
            topic = V2CommandLine.child(topic, word);
            if (topic == null) {
                throw new ExitException(ExitException.UNKNOWN_COMMAND, "No help topic for '" + word + "'");
            }
        }
        terminal.out().print(V2Help.page(topic));
    }

    private int fail(int code, String message) {
        terminal.out().flush();
        if (!message.isEmpty()) {
            terminal.err().println(message);
        }
        return code;
    }
}
