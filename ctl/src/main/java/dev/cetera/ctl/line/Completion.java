package dev.cetera.ctl.line;

import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Generates shell completion scripts. They embed the command tree, so completion starts no process. Each script
/// resolves the command from the words typed so far, skipping flags and their values. It then offers the values of the
/// preceding flag, flag names after a dash, or subcommands.
public final class Completion {
    /// The flags with a fixed set of values.
    private static final List<Choice> CHOICES = List.of(
            new Choice("--write-out|-w", "fields json protobuf simple table"),
            new Choice("--order", "ASCEND DESCEND"),
            new Choice("--sort-by", "CREATE KEY MODIFY VALUE VERSION"),
            new Choice("--consistency", "l s"),
            new Choice(
                    "--output-release",
                    Releases.ALL.stream().map(Version::shortText).collect(Collectors.joining(" ", "", " latest"))),
            new Choice("--load", "s m l xl"));

    private record Choice(String flags, String values) {}

    /// A command and its path from the root, in which each name is preceded by a space.
    private record CommandPath(String path, Command<?> command) {
        List<Flag> flags() {
            return Stream.concat(command.allFlags().stream(), Stream.of(CommandLine.HELP))
                    .sorted(Comparator.comparing(Flag::name))
                    .toList();
        }
    }

    private final String program;
    private final List<CommandPath> commandPaths = new ArrayList<>();

    public Completion(Command<?> root) {
        this.program = root.name();
        collect(root, "");
    }

    private void collect(Command<?> command, String path) {
        commandPaths.add(new CommandPath(path, command));
        command.children().forEach(child -> collect(child, path + " " + child.name()));
    }

    // Shared by all shells

    /// Returns the flags that take a value and match the predicate, as the alternatives of a shell pattern.
    private String valueFlags(Predicate<Flag> filter) {
        return commandPaths.stream()
                .flatMap(commandPath -> commandPath.flags().stream())
                .filter(flag -> flag.kind() != Flag.Kind.BOOL && filter.test(flag))
                .flatMap(flag -> flag.shorthand().isEmpty()
                        ? Stream.of("--" + flag.name())
                        : Stream.of("--" + flag.name(), "-" + flag.shorthand()))
                .distinct()
                .sorted()
                .collect(Collectors.joining("|"));
    }

    private static boolean isFile(Flag flag) {
        return Stream.of("cert", "key", "-dir", "transformer").anyMatch(flag.name()::endsWith);
    }

    private String paths() {
        return commandPaths.stream()
                .map(CommandPath::path)
                .filter(path -> !path.isEmpty())
                .map(path -> '"' + path + '"')
                .collect(Collectors.joining("|"));
    }

    private String choices(Function<Choice, String> formatter) {
        return CHOICES.stream().map(formatter).collect(Collectors.joining());
    }

    private String forEachCommand(Function<CommandPath, String> formatter) {
        return commandPaths.stream().map(formatter).collect(Collectors.joining());
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }

    // Bash

    /// Returns the bash script, to be sourced.
    public String bash() {
        return BASH.replace("PROGRAM", program)
                .replace("VALUED", valueFlags(flag -> true))
                .replace("FILES", valueFlags(Completion::isFile))
                .replace("PATHS", paths())
                .replace(
                        "CHOICES\n",
                        choices(entry -> "        %s) COMPREPLY=($(compgen -W '%s' -- \"$cur\")); return ;;\n"
                                .formatted(entry.flags(), entry.values())))
                .replace(
                        "PLACES\n",
                        forEachCommand(entry -> "        \"%s\") commands='%s' flags='%s' ;;\n"
                                .formatted(entry.path(), commands(entry), flags(entry))));
    }

    private static String commands(CommandPath commandPath) {
        return commandPath.command().children().stream().map(Command::name).collect(Collectors.joining(" "));
    }

    private static String flags(CommandPath commandPath) {
        return commandPath.flags().stream().map(flag -> "--" + flag.name()).collect(Collectors.joining(" "));
    }

    private static final String BASH = """
            # bash completion for PROGRAM. To load it: source <(PROGRAM completion bash)
            _PROGRAM() {
                local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD-1]}
                local at= word commands= flags= i
                # The shell takes --flag=value apart at the equals sign.
                if [[ $cur == = ]]; then cur=; elif [[ $prev == = ]]; then prev=${COMP_WORDS[COMP_CWORD-2]}; fi
                for ((i = 1; i < COMP_CWORD; i++)); do
                    word=${COMP_WORDS[i]}
                    case $word in
                        VALUED) [[ ${COMP_WORDS[i+1]} == = ]] && ((i++)); ((i++)) ;;
                        -*|=) ;;
                        *) case "$at $word" in PATHS) at="$at $word" ;; esac ;;
                    esac
                done
                case $prev in
            CHOICES
                    FILES) compopt -o filenames; COMPREPLY=($(compgen -f -- "$cur")); return ;;
                    VALUED) COMPREPLY=(); return ;;
                esac
                case $at in
            PLACES
                esac
                if [[ $cur == -* ]]; then
                    COMPREPLY=($(compgen -W "$flags" -- "$cur"))
                elif [[ -n $commands ]]; then
                    COMPREPLY=($(compgen -W "$commands" -- "$cur"))
                else
                    compopt -o filenames
                    COMPREPLY=($(compgen -f -- "$cur"))
                fi
            }
            complete -F _PROGRAM PROGRAM
            """;

    // Zsh

    /// Returns the zsh script, to be sourced or installed as `_ceteractl` in `fpath`.
    public String zsh() {
        return ZSH.replace("PROGRAM", program)
                .replace("VALUED", valueFlags(flag -> true))
                .replace("FILES", valueFlags(Completion::isFile))
                .replace("PATHS", paths())
                .replace(
                        "CHOICES\n",
                        choices(entry ->
                                "        (%s) compadd -- %s; return ;;\n".formatted(entry.flags(), entry.values())))
                .replace(
                        "PLACES\n",
                        forEachCommand(entry -> "        (\"%s\") commands=(%s)\n            flags=(%s) ;;\n"
                                .formatted(
                                        entry.path(),
                                        entry.command().children().stream()
                                                .map(child -> zshItem(child.name(), child.summary()))
                                                .collect(Collectors.joining(" ")),
                                        entry.flags().stream()
                                                .map(flag -> zshItem("--" + flag.name(), flag.usage()))
                                                .collect(Collectors.joining(" ")))));
    }

    private static String zshItem(String name, String description) {
        return quoted(name + ":" + description.replace(":", "\\:"));
    }

    private static final String ZSH = """
            #compdef PROGRAM
            # zsh completion for PROGRAM. To load it: source <(PROGRAM completion zsh)
            _PROGRAM() {
                local at= word
                local -a commands flags
                integer i
                for ((i = 2; i < CURRENT; i++)); do
                    word=$words[i]
                    case $word in
                        (VALUED) ((i++)) ;;
                        (-*) ;;
                        (*) case "$at $word" in (PATHS) at="$at $word" ;; esac ;;
                    esac
                done
                case $words[CURRENT-1] in
            CHOICES
                    (FILES) _files; return ;;
                    (VALUED) return ;;
                esac
                case $at in
            PLACES
                esac
                if [[ $words[CURRENT] == -* ]]; then
                    _describe -o flag flags
                elif (( $#commands )); then
                    _describe command commands
                else
                    _files
                fi
            }
            compdef _PROGRAM PROGRAM
            """;

    // Fish

    /// Returns the fish script, to be sourced or installed in fish's completions directory.
    public String fish() {
        return FISH.replace("PROGRAM", program)
                        .replace("VALUED", valueFlags(flag -> true).replace("|", " "))
                        .replace("PATHS", paths().replace("|", " "))
                + forEachCommand(this::fish);
    }

    private String fish(CommandPath commandPath) {
        var commandPrefix = "complete -c %s -n '__%s_at \"%s\"'".formatted(program, program, commandPath.path());
        var commands = commandPath.command().children().stream()
                .map(child -> "%s -f -a %s -d %s\n".formatted(commandPrefix, child.name(), quoted(child.summary())));
        var flags = commandPath.flags().stream()
                .map(flag -> commandPrefix + fish(flag) + " -d " + quoted(flag.usage()) + "\n");
        return Stream.concat(commands, flags).collect(Collectors.joining());
    }

    private static String fish(Flag flag) {
        var text = (flag.shorthand().isEmpty() ? "" : " -s " + flag.shorthand()) + " -l " + flag.name();
        var choice = CHOICES.stream()
                .filter(candidate -> List.of(candidate.flags().split("\\|", -1)).contains("--" + flag.name()))
                .findFirst();
        if (choice.isPresent()) {
            return text + " -x -a '" + choice.get().values() + "'";
        }
        return flag.kind() == Flag.Kind.BOOL ? text : isFile(flag) ? text + " -r" : text + " -x";
    }

    private static final String FISH = """
            # fish completion for PROGRAM. To load it: PROGRAM completion fish | source
            function __PROGRAM_at
                set -l at ""
                set -l skip no
                for word in (commandline -opc)[2..-1]
                    if test $skip = yes
                        set skip no
                    else if contains -- $word VALUED
                        set skip yes
                    else if not string match -q -- "-*" $word
                        if contains -- "$at $word" PATHS
                            set at "$at $word"
                        end
                    end
                end
                test "$at" = "$argv[1]"
            end
            """;
}
