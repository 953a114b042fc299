package dev.cetera.ctl.command;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.GlobalFlags;
import dev.cetera.ctl.session.Session;
import dev.cetera.version.Product;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The program that is being invoked: `ceteractl`, or `etcdctl` or `etcdutl` when a package's launcher was called by
/// that name. All three share their actions. Immutable.
public record Program(Command<Session> root) {
    private static final String ETCDCTL = Session.ETCDCTL;
    private static final String ETCDUTL = "etcdutl";

    public static Program of(Map<String, String> environment) {
        return switch (environment.getOrDefault(Product.PROGRAM_VARIABLE, "")) {
            case ETCDCTL -> new Program(etcdctl());
            case ETCDUTL -> new Program(etcdutl());
            default -> new Program(Commands.ROOT);
        };
    }

    public boolean isEtcdutl() {
        return root.name().equals(ETCDUTL);
    }

    /// Returns the lines of the `version` command of the program with this root.
    public static List<String> versionLines(Command<?> root, Version release) {
        var name = root.name().equals(ETCDUTL) ? ETCDUTL : ETCDCTL;
        return List.of(name + " version: " + release.text(), "API version: " + release.shortText());
    }

    private static Command<Session> etcdctl() {
        var commands = Commands.ROOT.children().stream().map(Command::copy).toList();
        return Command.group(ETCDCTL, Commands.ROOT.summary(), GlobalFlags.ALL, commands);
    }

    /// Returns the `etcdutl` command tree, which has only offline commands. The required flags keep `defrag` from
    /// contacting a cluster and `migrate` from converting v2 keys, as they do in `ceteractl` without those flags.
    private static Command<Session> etcdutl() {
        var snapshot = Command.group(
                "snapshot <subcommand>",
                "Inspects and restores snapshots",
                List.of(),
                List.of(command("snapshot", "restore"), command("snapshot", "status")));
        var commands = List.of(
                withRequiredFlags(command("defrag"), "Reclaims free space in a stopped member's backend", "data-dir")
                        .withOnlyFlags("data-dir"),
                command("hashkv"),
                withRequiredFlags(
                                command("migrate"),
                                "Changes a stopped member's storage version",
                                "data-dir",
                                "target-version")
                        .withOnlyFlags("data-dir", "target-version", "force"),
                snapshot,
                command("version"),
                command("completion"),
                command("help"));
        var flags = new ArrayList<>(GlobalFlags.ALL);
        flags.add(Flag.duration("timeout", "10s", "time to wait for the lock on the backend file; 0 for no limit"));
        return Command.group(ETCDUTL, "A tool for the data files of Cetera and etcd.", flags, commands)
                .withOnlyFlags("write-out", "timeout");
    }

    private static Command<Session> command(String... path) {
        return CommandLine.findCommand(Commands.ROOT, List.of(path)).copy();
    }

    private static Command<Session> withRequiredFlags(Command<Session> command, String summary, String... flags) {
        var action = Objects.requireNonNull(command.action());
        return Command.of(
                command.name(),
                summary,
                session -> {
                    var missing = Stream.of(flags)
                            .filter(flag -> session.flags().text(flag).isEmpty())
                            .map(flag -> '"' + flag + '"')
                            .collect(Collectors.joining(", "));
                    if (!missing.isEmpty()) {
                        throw new CommandException(ExitCode.ERROR, "required flag(s) " + missing + " not set");
                    }
                    action.run(session);
                },
                command.ownFlags().toArray(Flag[]::new));
    }
}
