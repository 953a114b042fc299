package dev.cetera.ctl;

import dev.cetera.client.EtcdException;
import dev.cetera.ctl.command.Commands;
import dev.cetera.ctl.command.Program;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Help;
import dev.cetera.ctl.line.UsageException;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.ctl.v2.V2Ctl;
import dev.cetera.disk.IoErrors;
import dev.cetera.version.Feature;
import dev.cetera.version.Product;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.List;
import java.util.Objects;

/// A single invocation of the CLI: parses the command line, runs the command and reports errors.
public final class Ctl {
    private final Terminal terminal;
    private final Program program;

    public Ctl(Terminal terminal) {
        this.terminal = terminal;
        this.program = Program.of(terminal.environment());
    }

    /// Runs the command line and returns the exit code.
    public int run(List<String> arguments) {
        try {
            return runUnflushed(arguments);
        } finally {
            terminal.out().flush();
            terminal.err().flush();
        }
    }

    private int runUnflushed(List<String> arguments) {
        var api = program.isEtcdutl() ? "" : terminal.environment().getOrDefault("ETCDCTL_API", "");
        if (api.equals("2")) {
            return new V2Ctl(terminal).run(arguments);
        }
        if (!api.isEmpty() && !api.equals("3")) {
            terminal.err().println("unsupported API version " + api);
            return ExitCode.ERROR.code();
        }
        if (arguments.equals(List.of("--version"))) {
            var release = Releases.byName(terminal.environment().getOrDefault("CETERACTL_OUTPUT_RELEASE", ""));
            Program.versionLines(program.root(), Objects.requireNonNullElse(release, Releases.NEWEST))
                    .forEach(terminal.out()::println);
            terminal.out().println(Product.versionLine());
            return ExitCode.SUCCESS.code();
        }
        CommandLine<Session> line;
        try {
            line = CommandLine.read(program.root(), arguments);
        } catch (CommandLine.NoSuchCommandException e) {
            e.errorLines(program.root().name()).forEach(terminal.err()::println);
            return ExitCode.ERROR.code();
        } catch (UsageException e) {
            return reportUsageError(arguments, e);
        }
        if (line.action() == CommandLine.Action.HELP) {
            printHelp(line.command(), Help.Trigger.REQUESTED);
            return ExitCode.SUCCESS.code();
        }
        if (line.command().name().equals(Commands.HELP.name())) {
            return help(line.args());
        }
        var action = line.command().action();
        if (action == null) {
            boolean hasNoFlags = arguments.stream().noneMatch(argument -> argument.startsWith("-"));
            printHelp(line.command(), hasNoFlags ? Help.Trigger.MISSING_SUBCOMMAND : Help.Trigger.REQUESTED);
            suggestSubcommand(line);
            return ExitCode.SUCCESS.code();
        }
        return runAction(action, line, arguments);
    }

    /// Suggests similar names for an unknown subcommand. etcdctl prints only the group's help.
    private void suggestSubcommand(CommandLine<Session> line) {
        var similar = line.args().isEmpty()
                ? List.<String>of()
                : line.command().suggestions(line.args().getFirst());
        if (!similar.isEmpty()) {
            terminal.out().flush();
            terminal.err().println("Did you mean this?");
            similar.forEach(name -> terminal.err().println("\t" + line.command().name() + " " + name));
        }
    }

    private int runAction(Command.Action<Session> action, CommandLine<Session> line, List<String> arguments) {
        try (var session = new Session(line, arguments, terminal)) {
            try {
                session.readEnvironment(this::warn);
                action.run(session);
                return ExitCode.SUCCESS.code();
            } catch (CommandException e) {
                return failWithDiagnosis(reviseUsageError(e, session), session);
            } catch (EtcdException e) {
                return failWithDiagnosis(new CommandException(ExitCode.ERROR, RpcException.goMessage(e)), session);
            }
        } catch (IOException e) {
            return fail(new CommandException(ExitCode.IO, IoErrors.describe(e)));
        } catch (InvalidPathException e) {
            return fail(new CommandException(ExitCode.ERROR, IoErrors.describe(e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ExitCode.INTERRUPTED.code();
        } catch (Exception e) {
            return fail(new CommandException(ExitCode.ERROR, e.toString()));
        }
    }

    private static CommandException reviseUsageError(CommandException failure, Session session) {
        var message = String.valueOf(failure.getMessage());
        if (failure.exitCode() != ExitCode.BAD_ARGUMENTS
                || !message.endsWith(".")
                || !session.has(Feature.CTL_REVISED_USAGE_ERRORS)) {
            return failure;
        }
        return CommandException.badArguments(message.substring(0, message.length() - 1));
    }

    /// Prints the connection diagnosis and then the error, because scripts look for the error in the last line.
    private int failWithDiagnosis(CommandException failure, Session session) throws InterruptedException {
        if (!failure.isReported()) {
            var diagnoses = session.diagnose(failure);
            // Close the session first: callers that react to the error expect it to be the program's last action.
            session.close();
            diagnoses.forEach(terminal.err()::println);
        }
        return fail(failure);
    }

    private int fail(CommandException failure) {
        terminal.out().flush();
        if (!failure.isReported()) {
            terminal.err().println("Error: " + failure.getMessage());
        }
        return failure.code();
    }

    private int help(List<String> words) {
        var command = CommandLine.findCommand(program.root(), words);
        if (command == program.root() && !words.isEmpty()) {
            terminal.err()
                    .print("Unknown help topic "
                            + words.stream().map(word -> "`" + word + "`").toList() + ".");
        }
        printHelp(command, Help.Trigger.REQUESTED);
        return ExitCode.SUCCESS.code();
    }

    /// Prints the error, the command's help, and the error again, as etcdctl does.
    private int reportUsageError(List<String> arguments, UsageException error) {
        terminal.err().println("Error: " + error.getMessage());
        printHelp(CommandLine.findCommand(program.root(), arguments), Help.Trigger.REQUESTED);
        terminal.out().flush();
        terminal.err().println();
        terminal.err().println("Error: " + error.getMessage());
        return ExitCode.ERROR.code();
    }

    private void printHelp(Command<Session> command, Help.Trigger trigger) {
        var release = Releases.NEWEST;
        terminal.out().print(Help.page(command, release.text(), release.shortText(), trigger));
    }

    private void warn(String text) {
        terminal.log('W', "pkg/flags: " + text);
    }
}
