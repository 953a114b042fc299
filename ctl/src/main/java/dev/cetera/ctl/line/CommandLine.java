package dev.cetera.ctl.line;

import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;

/// A parsed command line. Flags may appear anywhere before `--`.
///
/// @param args the positional arguments, including everything after `--`
/// @param argsBeforeSeparator the number of `args` before `--`; all of them if there is no `--`
/// @param action whether to run the command or to show its help
public record CommandLine<S>(
        Command<S> command, Flags flags, List<String> args, int argsBeforeSeparator, Action action) {
    /// The action that a command line requests.
    public enum Action {
        RUN,
        HELP
    }

    static final Flag HELP = Flag.bool("help", false, "help").withShorthand("h");

    /// Resolves the command and parses its flags and arguments.
    ///
    /// @throws NoSuchCommandException if the first argument is not a command
    /// @throws UsageException if a flag is unknown or has an invalid value
    public static <S> CommandLine<S> read(Command<S> root, List<String> line)
            throws UsageException, NoSuchCommandException {
        var remaining = new ArrayList<>(line);
        var command = resolveCommand(root, remaining);
        if (command.isRoot() && !command.children().isEmpty()) {
            int index = firstArgIndex(command, remaining);
            if (index >= 0) {
                throw new NoSuchCommandException(remaining.get(index), command.suggestions(remaining.get(index)));
            }
        }
        return flags(command, remaining);
    }

    /// Returns the command that a line names, without validating its flags, or the root if it names none.
    public static <S> Command<S> findCommand(Command<S> root, List<String> line) {
        return resolveCommand(root, new ArrayList<>(line));
    }

    /// Resolves the command, removing the command names from `remaining`.
    private static <S> Command<S> resolveCommand(Command<S> root, List<String> remaining) {
        var command = root;
        while (!command.children().isEmpty()) {
            int index = firstArgIndex(command, remaining);
            var next = index < 0 ? null : command.child(remaining.get(index));
            if (next == null) {
                break;
            }
            command = next;
            remaining.remove(index);
        }
        return command;
    }

    /// Parses the flags and arguments of an already resolved command.
    ///
    /// @throws UsageException if a flag is unknown or has an invalid value
    public static <S> CommandLine<S> flags(Command<S> command, List<String> line) throws UsageException {
        var knownFlags = new ArrayList<>(command.allFlags());
        knownFlags.add(HELP);
        var reader = new Reader(
                new Flags(knownFlags, command.fixedFlags()),
                line,
                command.name().equals("put"));
        reader.read();
        var action = reader.flags.isTrue(HELP.name()) ? Action.HELP : Action.RUN;
        int argsBefore = reader.separatorIndex < 0 ? reader.args.size() : reader.separatorIndex;
        return new CommandLine<>(command, reader.flags, List.copyOf(reader.args), argsBefore, action);
    }

    /// Returns the index of the first argument that is neither a flag nor a flag's value, or -1 if there is none.
    private static int firstArgIndex(Command<?> command, List<String> line) {
        for (int i = 0; i < line.size(); i++) {
            var argument = line.get(i);
            if (argument.equals("--")) {
                return -1;
            }
            if (argument.startsWith("--")) {
                if (!argument.contains("=") && takesValue(command, argument.substring(2))) {
                    i++;
                }
            } else if (argument.startsWith("-") && argument.length() > 1) {
                if (argument.length() == 2 && takesValue(command, argument.substring(1))) {
                    i++;
                }
            } else if (!argument.isEmpty()) {
                return i;
            }
        }
        return -1;
    }

    /// Returns whether a flag takes a value. Unknown flags are assumed to.
    private static boolean takesValue(Command<?> command, String name) {
        if (name.equals(HELP.name()) || name.equals(HELP.shorthand())) {
            return false;
        }
        return command.allFlags().stream()
                .filter(flag -> flag.name().equals(name) || flag.shorthand().equals(name))
                .noneMatch(flag -> flag.kind() == Flag.Kind.BOOL);
    }

    private static final class Reader {
        private final Flags flags;
        private final List<String> line;
        private final boolean takesValue;
        private final List<String> args = new ArrayList<>();
        private int next;
        private int separatorIndex = -1;

        Reader(Flags flags, List<String> line, boolean takesValue) {
            this.takesValue = takesValue;
            this.flags = flags;
            this.line = line;
        }

        void read() throws UsageException {
            while (next < line.size()) {
                var argument = line.get(next++);
                if (argument.equals("--")) {
                    separatorIndex = args.size();
                    args.addAll(line.subList(next, line.size()));
                    return;
                }
                if (argument.startsWith("--")) {
                    readLongFlag(argument);
                } else if (argument.startsWith("-") && argument.length() > 1) {
                    readShortFlags(argument);
                } else {
                    args.add(argument);
                }
            }
        }

        private void readLongFlag(String argument) throws UsageException {
            var body = argument.substring(2);
            if (body.startsWith("-") || body.startsWith("=")) {
                throw notAFlag(argument, "bad flag syntax: " + argument);
            }
            int equalsIndex = body.indexOf('=');
            var name = equalsIndex < 0 ? body : body.substring(0, equalsIndex);
            var flag = flags.byName(name);
            if (flag == null) {
                throw notAFlag(argument, "unknown flag: --" + name);
            }
            if (equalsIndex >= 0) {
                set(flag, body.substring(equalsIndex + 1));
            } else if (flag.kind() == Flag.Kind.BOOL) {
                set(flag, "true");
            } else {
                set(flag, nextValue("flag needs an argument: --" + name));
            }
        }

        private void readShortFlags(String argument) throws UsageException {
            for (int i = 1; i < argument.length(); i++) {
                char letter = argument.charAt(i);
                var flag = flags.byShorthand(letter);
                if (flag == null) {
                    throw notAFlag(
                            argument,
                            "unknown shorthand flag: '" + letter + "' in " + argument.charAt(0)
                                    + argument.substring(i));
                }
                var remaining = argument.substring(i + 1);
                if (remaining.startsWith("=")) {
                    set(flag, remaining.substring(1));
                    return;
                }
                if (flag.kind() != Flag.Kind.BOOL) {
                    var missingMessage = "flag needs an argument: '" + letter + "' in -" + argument.substring(i);
                    set(flag, remaining.isEmpty() ? nextValue(missingMessage) : remaining);
                    return;
                }
                set(flag, "true");
            }
        }

        /// An argument that does not look like a flag may be a value, such as a private key, which must not be logged.
        private UsageException notAFlag(String argument, String message) {
            return new UsageException(
                    takesValue && !argument.matches("-[a-zA-Z]|--[a-z-]+(=.*)?")
                            ? "unknown flag; put -- before a key or value that starts with -"
                            : message);
        }

        private String nextValue(String missingMessage) throws UsageException {
            if (next == line.size()) {
                throw new UsageException(missingMessage);
            }
            return line.get(next++);
        }

        private void set(Flag flag, String value) throws UsageException {
            try {
                flags.set(flag, value);
            } catch (IllegalArgumentException e) {
                var flagName =
                        flag.shorthand().isEmpty() ? "--" + flag.name() : "-" + flag.shorthand() + ", --" + flag.name();
                throw new UsageException("invalid argument " + GoStrconv.quote(value) + " for \"" + flagName
                        + "\" flag: " + e.getMessage());
            }
        }
    }

    /// Signals that the first argument is not a command.
    public static final class NoSuchCommandException extends Exception {
        private static final long serialVersionUID = 1;
        private final String word;
        private final transient List<String> suggestions;

        NoSuchCommandException(String word, List<String> suggestions) {
            super("unknown command \"" + word + "\"");
            this.word = word;
            this.suggestions = suggestions;
        }

        /// Returns the lines that etcdctl prints for this error.
        public List<String> errorLines(String program) {
            var error = new ArrayList<String>();
            error.add("Error: unknown command " + GoStrconv.quote(word) + " for \"" + program + "\"");
            if (!suggestions.isEmpty()) {
                error.add("");
                error.add("Did you mean this?");
                suggestions.forEach(suggestion -> error.add("\t" + suggestion));
                error.add("");
            }
            var lines = new ArrayList<>(error);
            lines.add("Run '" + program + " --help' for usage.");
            lines.addAll(error);
            return lines;
        }
    }
}
