package dev.cetera.ctl.command;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Completion;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import java.util.List;

/// The `completion` command, which prints shell completion scripts.
final class CompletionCommand {
    static final Command<Session> COMPLETION = Command.<Session>group(
            "completion <bash|zsh|fish>",
            "Prints a shell completion script",
            List.of(),
            List.of(
                    Command.of(
                            "bash",
                            "Prints the completion script for bash",
                            session -> print(session, completion(session).bash())),
                    Command.of(
                            "zsh",
                            "Prints the completion script for zsh",
                            session -> print(session, completion(session).zsh())),
                    Command.of(
                            "fish",
                            "Prints the completion script for fish",
                            session -> print(session, completion(session).fish()))));

    private CompletionCommand() {}

    private static Completion completion(Session session) {
        return new Completion(session.line().command().root());
    }

    private static void print(Session session, String script) throws CommandException {
        session.require(session.args().isEmpty(), "completion takes exactly one argument: the name of a shell");
        session.terminal().out().print(script);
    }
}
