package dev.cetera.ctl.line;

import dev.cetera.golang.EditDistance;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A node of the command tree: either a group of subcommands or a command with an action. Effectively immutable: a
/// group sets itself as its children's parent when it is constructed.
///
/// @param <S> the session type that actions receive
public final class Command<S> {
    /// The implementation of a command.
    public interface Action<S> {
        void run(S session) throws Exception;
    }

    private final String use;
    private final String summary;
    private final String description;
    private final List<Flag> flags;
    private final List<Flag> inheritedFlags;
    private final List<Flag> lockedFlags;
    private final List<Command<S>> children;
    private final @Nullable Action<S> action;
    private @Nullable Command<S> parent;

    private Command(
            String use,
            String summary,
            String description,
            List<Flag> flags,
            List<Flag> inheritedFlags,
            List<Flag> lockedFlags,
            List<Command<S>> children,
            @Nullable Action<S> action) {
        this.use = use;
        this.summary = summary;
        this.description = description;
        this.flags = List.copyOf(flags);
        this.inheritedFlags = List.copyOf(inheritedFlags);
        this.lockedFlags = List.copyOf(lockedFlags);
        this.children = List.copyOf(children);
        this.action = action;
        this.children.forEach(child -> child.parent = this);
    }

    /// Creates a command with an action.
    ///
    /// @param use the command's name, followed by the synopsis of its arguments
    public static <S> Command<S> of(String use, String summary, Action<S> action, Flag... flags) {
        return new Command<>(use, summary, "", List.of(flags), List.of(), List.of(), List.of(), action);
    }

    /// Creates a group of subcommands.
    ///
    /// @param inheritedFlags the flags that all its subcommands accept
    public static <S> Command<S> group(
            String use, String summary, List<Flag> inheritedFlags, List<Command<S>> children) {
        return new Command<>(use, summary, "", List.of(), inheritedFlags, List.of(), children, null);
    }

    /// Returns a copy with a long description.
    public Command<S> withDescription(String text) {
        return new Command<>(use, summary, text, flags, inheritedFlags, lockedFlags, children, action);
    }

    /// Returns a deep copy, which can be added to another group.
    public Command<S> copy() {
        var copies = children.stream().map(Command::copy).toList();
        return new Command<>(use, summary, description, flags, inheritedFlags, lockedFlags, copies, action);
    }

    /// Returns a copy that accepts only the named flags. The others keep their defaults, which actions can still read.
    public Command<S> withOnlyFlags(String... names) {
        Predicate<Flag> accepted = flag -> List.of(names).contains(flag.name());
        return new Command<>(
                use,
                summary,
                description,
                flags.stream().filter(accepted).toList(),
                inheritedFlags.stream().filter(accepted).toList(),
                ownFlags().stream().filter(accepted.negate()).toList(),
                children,
                action);
    }

    public Command<S> root() {
        return path().getFirst();
    }

    /// Returns the flags that this command or one of its ancestors does not [accept][#withOnlyFlags].
    List<Flag> fixedFlags() {
        return path().stream().flatMap(command -> command.lockedFlags.stream()).toList();
    }

    public String name() {
        int end = use.indexOf(' ');
        return end < 0 ? use : use.substring(0, end);
    }

    public String summary() {
        return summary;
    }

    String description() {
        return description;
    }

    public List<Command<S>> children() {
        return children;
    }

    public @Nullable Action<S> action() {
        return action;
    }

    boolean isRoot() {
        return parent == null;
    }

    /// Returns the commands from the root to this one.
    List<Command<S>> path() {
        var commands = new ArrayList<Command<S>>();
        for (@Nullable Command<S> node = this; node != null; node = node.parent) {
            commands.addFirst(node);
        }
        return commands;
    }

    /// Returns the full command name without the program name.
    String title() {
        var names = path().stream().map(Command::name).toList();
        return String.join(" ", isRoot() ? names : names.subList(1, names.size()));
    }

    String usageLine() {
        var names = path().stream().map(Command::name).toList();
        var parentPath = String.join(" ", names.subList(0, names.size() - 1));
        return parentPath.isEmpty() ? use : parentPath + " " + use;
    }

    /// Returns the flags that this command declares, including those that its subcommands inherit.
    public List<Flag> ownFlags() {
        var result = new ArrayList<>(flags);
        result.addAll(inheritedFlags);
        return result;
    }

    /// Returns the flags inherited from ancestors.
    List<Flag> ancestorFlags() {
        var result = new ArrayList<Flag>();
        for (var node = parent; node != null; node = node.parent) {
            result.addAll(node.inheritedFlags);
        }
        return result;
    }

    List<Flag> allFlags() {
        var result = new ArrayList<>(ownFlags());
        result.addAll(ancestorFlags());
        return result;
    }

    /// Returns the subcommand with this name or unambiguous prefix, or null if there is none.
    @Nullable
    Command<S> child(String word) {
        @Nullable Command<S> match = null;
        int prefixMatches = 0;
        for (var child : children) {
            if (child.name().equals(word)) {
                return child;
            }
            if (child.name().startsWith(word)) {
                match = child;
                prefixMatches++;
            }
        }
        return prefixMatches == 1 ? match : null;
    }

    /// Returns the commands that may have been meant by `word`. If no child is similar, those of the subgroups are
    /// searched, and returned with their group's name.
    public List<String> suggestions(String word) {
        var names = children.stream()
                .map(Command::name)
                .filter(name ->
                        name.startsWith(word) || EditDistance.between(word, name) <= Math.min(2, name.length() - 1))
                .toList();
        if (!names.isEmpty()) {
            return names;
        }
        return children.stream()
                .flatMap(group -> group.children.stream()
                        .map(Command::name)
                        .filter(name -> EditDistance.between(word, name) <= 1)
                        .map(name -> group.name() + " " + name))
                .toList();
    }
}
