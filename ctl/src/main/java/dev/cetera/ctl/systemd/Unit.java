package dev.cetera.ctl.systemd;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.golang.GoStrconv;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/// A unit of the system's systemd. Immutable. Its stops and starts only queue a job, which systemd completes also if
/// this process ends.
///
/// @param id its primary name
public record Unit(String id) {
    /// Excludes the patterns and paths that `systemctl` also takes.
    private static final Pattern NAME = Pattern.compile("[\\w:.@\\\\-]{1,255}");

    /// The names of the units of [#holdMount] begin with this.
    private static final String MOUNT_HOLDER = "cetera-move-mount-";

    /// Finds a service by one of its names.
    ///
    /// @throws CommandException if there is no such service, or no systemd
    public static Unit find(String name) throws CommandException, InterruptedException {
        if (!NAME.matcher(name).matches()) {
            throw CommandException.badArguments(GoStrconv.quote(name) + " is not the name of a unit");
        }
        var state = new Unit(name).state();
        var unit = new Unit(state.text("Id"));
        if (!unit.id.endsWith(".service")) {
            throw CommandException.badArguments(name + " is not a service");
        }
        if (!state.text("LoadState").equals("loaded")) {
            throw new CommandException(
                    ExitCode.ERROR, "systemd has not loaded " + unit + ": its state is " + state.text("LoadState"));
        }
        return unit;
    }

    public UnitState state() throws CommandException, InterruptedException {
        return UnitState.parse(systemctl("show", "--property=" + String.join(",", UnitState.NAMES), List.of(id)));
    }

    /// Returns the running units that stop with this one, directly or through each other.
    public List<String> dependents() throws CommandException, InterruptedException {
        var running = new ArrayList<String>();
        var seen = new HashSet<>(List.of(id));
        var pending = new ArrayDeque<>(state().directDependents());
        while (!pending.isEmpty()) {
            var name = pending.remove();
            if (!name.startsWith(MOUNT_HOLDER) && seen.add(name)) {
                var state = new Unit(name).state();
                if (!state.isStopped()) {
                    running.add(name);
                }
                pending.addAll(state.directDependents());
            }
        }
        return running.stream().sorted().toList();
    }

    /// Returns the paths of the mounts that this unit needs, and that may be missing while it is stopped. It omits
    /// those that would start it.
    public List<String> volatileMounts() throws CommandException, InterruptedException {
        var paths = new ArrayList<String>();
        for (var name : state().requiredMounts()) {
            var mount = new Unit(name).state();
            if (!mount.staysMounted()
                    && !mount.requires(id)
                    && !List.of("", "/").contains(mount.text("Where"))) {
                paths.add(mount.text("Where"));
            }
        }
        return paths;
    }

    /// Returns the mount above a directory that stops with this unit and cannot start without it, if there is one.
    public Optional<String> boundMount(Path directory) throws CommandException, InterruptedException {
        for (var name : state().requiredMounts()) {
            var mount = new Unit(name).state();
            if (mount.requires(id) && directory.startsWith(mount.text("Where"))) {
                return Optional.of(name);
            }
        }
        return Optional.empty();
    }

    /// Mounts a path, and keeps it needed by a transient unit that ends with this process, also after a crash.
    public static void holdMount(String path) throws CommandException, InterruptedException {
        var word = path.matches("[^\\s\"'\\\\]+") ? path : '"' + path.replaceAll("[\"\\\\]", "\\\\$0") + '"';
        var _ = Subprocess.run(List.of(
                "systemd-run",
                "--quiet",
                "--no-ask-password",
                "--unit=" + MOUNT_HOLDER + UUID.randomUUID(),
                "--description=Mounts for ceteractl service",
                "--property=RequiresMountsFor=" + word,
                "tail",
                "--pid=" + ProcessHandle.current().pid(),
                "--follow",
                "/dev/null"));
    }

    public void queueRestart() throws CommandException, InterruptedException {
        resetStartLimit();
        var _ = systemctl("restart", "--no-block", List.of(id));
    }

    public void queueStop() throws CommandException, InterruptedException {
        var _ = systemctl("stop", "--no-block", List.of(id));
    }

    private void resetStartLimit() throws InterruptedException {
        try {
            var _ = systemctl("reset-failed", "--quiet", List.of(id));
        } catch (CommandException _) {
            // systemd has unloaded the stopped unit, and its counter with it.
        }
    }

    /// Starts units, and waits until they have started.
    public static void start(List<String> names) throws CommandException, InterruptedException {
        var _ = systemctl("start", "--quiet", names);
    }

    public static void queueStart(List<String> names) throws CommandException, InterruptedException {
        var _ = systemctl("start", "--no-block", names);
    }

    /// Makes systemd read all unit files again.
    public static void reload() throws CommandException, InterruptedException {
        var _ = systemctl("daemon-reload", "--quiet", List.of());
    }

    /// Returns its last lines in the journal since a time; none if the journal cannot be read.
    public List<String> journal(Instant since, int maxLines) throws InterruptedException {
        try {
            var _ = Subprocess.run(List.of("journalctl", "--sync"));
            var start = String.format(Locale.ROOT, "--since=@%d.%06d", since.getEpochSecond(), since.getNano() / 1000);
            var lines = Subprocess.run(List.of(
                            "journalctl",
                            "--unit=" + id,
                            "--quiet",
                            "--output=cat",
                            "--reverse",
                            "-n" + maxLines,
                            start))
                    .lines()
                    .toList();
            return lines.reversed();
        } catch (CommandException _) {
            return List.of();
        }
    }

    private static String systemctl(String verb, String option, List<String> units)
            throws CommandException, InterruptedException {
        var command = new ArrayList<>(List.of("systemctl", verb, option, "--no-ask-password", "--"));
        command.addAll(units);
        return Subprocess.run(command);
    }

    @Override
    public String toString() {
        return id;
    }
}
