package dev.cetera.ctl.session;

import dev.cetera.ctl.line.CommandLine;
import java.util.List;
import java.util.Optional;

/// Refuses the arguments that a command would ignore. An empty argument, as from an unset variable, loses nothing and
/// is accepted. The message gives a position and no text, which could be part of a value. Stateless.
public final class SurplusArguments {
    private SurplusArguments() {}

    /// Fails if the line has more than `max` arguments.
    public static void reject(CommandLine<?> line, int max) throws CommandException {
        reject(line.command().name(), line.args(), max);
    }

    public static void reject(String command, List<String> arguments, int max) throws CommandException {
        var error = describe(command, arguments, max);
        if (error.isPresent()) {
            throw CommandException.badArguments(error.get());
        }
    }

    /// Returns the error message if there are more than `max` arguments.
    public static Optional<String> describe(String command, List<String> arguments, int max) {
        for (int i = max; i < arguments.size(); i++) {
            if (!arguments.get(i).isEmpty()) {
                if (arguments.stream().limit(i + 1).anyMatch(word -> word.matches("--[a-z-]*(=.*)?"))) {
                    return Optional.of("argument " + (i + 1) + " would be ignored; put all flags, and then --, before"
                            + " the first argument");
                }
                return Optional.of("argument " + (i + 1) + " would be ignored: " + command + " takes "
                        + (max == 0
                                ? "only flags, which --help lists"
                                : "at most " + max + "; put quotes around an argument that has spaces"));
            }
        }
        return Optional.empty();
    }
}
