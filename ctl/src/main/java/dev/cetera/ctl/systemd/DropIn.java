package dev.cetera.ctl.systemd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A unit's own copy of `use-cetera.conf`, which mounts the package's forwarder over etcd's program. Immutable.
///
/// A disabled copy has another suffix, so that it can be enabled again with the operator's edits.
public record DropIn(DropInDirectory directory) {
    public static final String NAME = "use-cetera.conf";

    /// The script that the unit runs in place of etcd.
    public static final String FORWARDER = "/usr/lib/cetera/lib/etcd-forwarder";

    private static final String DISABLED_NAME = NAME + ".disabled";
    private static final Path TEMPLATE = Path.of("/usr/share/cetera", NAME);
    private static final Pattern MOUNT = Pattern.compile("(?m)^(BindReadOnlyPaths=-?" + FORWARDER + ":)([^\\s:]+)");
    private static final Pattern BIND_SETTING = Pattern.compile("(?m)^\\h*Bind(ReadOnly)?Paths\\h*=(.*)");

    /// Excludes what a unit file would have to quote.
    private static final Pattern PLAIN_PATH = Pattern.compile("[^\\s\\p{Cc}:%\"'\\\\]+");

    /// Finds the copy that systemd has loaded for a unit, or else the place for one.
    public static DropIn of(Unit unit, UnitState state) {
        var ownDirectories =
                state.words("Names").stream().map(name -> name + ".d").toList();
        return new DropIn(state.dropIns().stream()
                .filter(file -> ownDirectories.stream().anyMatch(directory -> file.endsWith(directory + "/" + NAME)))
                .map(file -> new DropInDirectory(file.resolveSibling(".").normalize()))
                .findFirst()
                .orElse(DropInDirectory.of(unit)));
    }

    /// Returns the program that the forwarder covers at the unit's next start.
    public static Optional<Path> coveredProgram(UnitState state) throws IOException {
        return readOnlyMounts(state).stream()
                .map(mount -> List.of(mount.replaceFirst("^-", "").split(":", -1)))
                .filter(mount -> mount.size() > 1 && mount.getFirst().equals(FORWARDER))
                .map(mount -> Path.of(mount.get(1)))
                .findFirst();
    }

    /// Before systemd 242, `systemctl` cannot print the property, so the loaded drop-ins are read in their order.
    private static List<String> readOnlyMounts(UnitState state) throws IOException {
        var printed = state.words("BindReadOnlyPaths");
        if (!printed.equals(List.of("[unprintable]"))) {
            return printed;
        }
        var mounts = new ArrayList<String>();
        for (var file : state.dropIns()) {
            var setting = BIND_SETTING.matcher(Files.exists(file) ? Files.readString(file, ISO_8859_1) : "");
            while (setting.find()) {
                var value = setting.group(2).strip();
                if (value.isEmpty()) {
                    mounts.clear(); // either setting resets both
                } else if (setting.group(1) != null) {
                    mounts.addAll(List.of(value.split("\\s+", -1)));
                }
            }
        }
        return mounts;
    }

    /// Returns whether the drop-in can name a path.
    public static boolean canCover(Path program) {
        return PLAIN_PATH.matcher(program.toString()).matches();
    }

    /// Returns the commands that run before the unit's start, except that of the drop-in.
    public static List<String> otherCommandsBeforeStart(UnitState state) {
        return state.commandsBeforeStart().stream()
                .filter(command -> !command.contains(" [ -e " + FORWARDER + " ] || "))
                .toList();
    }

    /// Fails unless the drop-in can cover a program.
    public static void requireInstallable(Path program) throws CommandException {
        if (!Files.exists(TEMPLATE) || !Files.exists(Path.of(FORWARDER))) {
            throw new CommandException(
                    ExitCode.ERROR,
                    FORWARDER + " or " + TEMPLATE + " is missing; install Cetera's Debian package or RPM");
        }
        if (!canCover(program)) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "the drop-in cannot cover a path with a blank, a quote, ':', '%' or '\\': " + program);
        }
    }

    public Path file() {
        return directory.path().resolve(NAME);
    }

    public boolean exists() {
        return directory.has(NAME);
    }

    /// Makes the unit's next start run Cetera. An existing copy keeps its other settings.
    public void install(Path program) throws CommandException, IOException, InterruptedException {
        if (!exists() && directory.has(DISABLED_NAME)) {
            directory.rename(DISABLED_NAME, NAME);
        }
        var mount = MOUNT.matcher(exists() ? directory.read(NAME) : Files.readString(TEMPLATE));
        directory.write(NAME, mount.replaceFirst("$1" + Matcher.quoteReplacement(program.toString())));
        Unit.reload();
    }

    /// Makes the unit's next start run etcd.
    public void disable() throws CommandException, IOException, InterruptedException {
        if (exists()) {
            directory.rename(NAME, DISABLED_NAME);
        }
        Unit.reload();
    }

    public void deleteDisabledCopy() throws IOException {
        directory.delete(DISABLED_NAME);
    }
}
