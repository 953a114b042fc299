package dev.cetera.ctl.line;

import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A command line parsed by the rules of etcdctl's v2 mode, which are those of Go's package flag: one dash equals
/// two, letters cannot be combined, and commands cannot be abbreviated.
///
/// Global flags precede the command. The command's own flags may also follow its arguments. Confined to one thread.
///
/// @param command the command to run; a group if the line names none of its commands
/// @param flags the values of the command's own flags
/// @param arguments the remaining words, as [dev.cetera.golang.RawText]
/// @param isReordered whether arguments after the flags now come before those that preceded the flags, as in etcdctl
public record V2CommandLine<S>(
        Command<S> command, Flags globals, Flags flags, List<String> arguments, boolean isReordered) {
    /// Accepted by every command.
    public static final Flag HELP = Flag.bool("help", false, "show help").withShorthand("h");

    /// Signals an invalid flag, and carries the command whose help to show.
    public static final class BadFlagException extends Exception {
        private static final long serialVersionUID = 1;

        private final transient Command<?> command;

        BadFlagException(Command<?> command, String message) {
            super(message);
            this.command = command;
        }

        public Command<?> command() {
            return command;
        }
    }

    public static <S> V2CommandLine<S> read(Command<S> root, List<String> words) throws BadFlagException {
        var globals = flagsOf(root);
        var line = new V2CommandLine<>(root, globals, globals, parse(root, globals, words), false);
        while (!line.flags.isTrue(HELP.name()) && !line.arguments.isEmpty()) {
            var child = child(line.command, line.arguments.getFirst());
            if (child == null) {
                break;
            }
            var rest = line.arguments.subList(1, line.arguments.size());
            var flags = flagsOf(child);
            var arguments = parse(child, flags, child.action() == null ? rest : flagsFirst(rest));
            long leading = rest.stream().takeWhile(word -> !isFlag(word)).count();
            boolean isReordered = leading > 0 && !arguments.equals(rest) && arguments.size() > leading;
            line = new V2CommandLine<>(child, globals, flags, arguments, isReordered);
        }
        return line;
    }

    /// Returns the subcommand with exactly this name, or null if there is none.
    public static <S> @Nullable Command<S> child(Command<S> group, String name) {
        return group.children().stream()
                .filter(child -> child.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    private static List<Flag> acceptedFlags(Command<?> command) {
        var flags = new ArrayList<>(command.ownFlags());
        flags.add(HELP);
        return flags;
    }

    private static Flags flagsOf(Command<?> command) {
        return new Flags(acceptedFlags(command));
    }

    /// Moves the words from the first flag up to `--` before the leading arguments.
    private static List<String> flagsFirst(List<String> words) {
        int end = words.contains("--") ? words.indexOf("--") : words.size();
        int firstFlagIndex = 0;
        while (firstFlagIndex < end && !isFlag(words.get(firstFlagIndex))) {
            firstFlagIndex++;
        }
        var reordered = new ArrayList<>(words.subList(firstFlagIndex, end));
        reordered.addAll(words.subList(0, firstFlagIndex));
        reordered.addAll(words.subList(end, words.size()));
        return reordered;
    }

    private static boolean isFlag(String word) {
        return word.length() > 1 && word.startsWith("-");
    }

    /// Reads the leading flags and returns the words after them.
    private static List<String> parse(Command<?> command, Flags flags, List<String> words) throws BadFlagException {
        var spellings = new HashMap<Flag, String>();
        int next = 0;
        while (next < words.size() && isFlag(words.get(next))) {
            var word = words.get(next++);
            if (word.equals("--")) {
                break;
            }
            var parts = word.substring(word.startsWith("--") ? 2 : 1).split("=", 2);
            var name = parts[0];
            if (name.isEmpty() || name.startsWith("-")) {
                throw new BadFlagException(command, "bad flag syntax: " + word);
            }
            var flag = acceptedFlags(command).stream()
                    .filter(candidate -> candidate.name().equals(name)
                            || candidate.shorthand().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new BadFlagException(command, "flag provided but not defined: -" + name));
            if (!spellings.computeIfAbsent(flag, _ -> name).equals(name)) {
                throw new BadFlagException(
                        command, "Cannot use two forms of the same flag: " + flag.shorthand() + " " + flag.name());
            }
            boolean isBoolean = flag.kind() == Flag.Kind.BOOL;
            if (parts.length == 1 && !isBoolean && next == words.size()) {
                throw new BadFlagException(command, "flag needs an argument: -" + name);
            }
            var value = parts.length == 2 ? parts[1] : isBoolean ? "true" : words.get(next++);
            try {
                flags.set(flag, value);
            } catch (IllegalArgumentException e) {
                var messageFormat =
                        isBoolean ? "invalid boolean value %s for -%s: " : "invalid value %s for flag -%s: ";
                var reason = e instanceof GoStrconv.RangeException ? "value out of range" : "parse error";
                throw new BadFlagException(command, messageFormat.formatted(GoStrconv.quote(value), name) + reason);
            }
        }
        return words.subList(next, words.size());
    }
}
