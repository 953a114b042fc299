package dev.cetera.ctl.systemd;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The properties of a unit at one time, as `systemctl show` prints them. Immutable.
///
/// @param properties the values of each property; one that lists commands has a value for each
public record UnitState(Map<String, List<String>> properties) {
    private static final List<String> COMMANDS_BEFORE_START = List.of("ExecCondition", "ExecStartPre");

    /// Earlier versions print the property under the second name.
    private static final List<String> ENVIRONMENT_FILES = List.of("EnvironmentFiles", "EnvironmentFile");

    /// The reverse dependencies along which systemd propagates a stop.
    private static final List<String> DEPENDENTS =
            List.of("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo");

    /// The dependencies that systemd starts with a unit.
    private static final List<String> REQUIREMENTS = List.of("Requires", "BindsTo", "Wants");

    /// The properties to request. systemd omits those that its version lacks.
    static final List<String> NAMES = Stream.of(
                    List.of("Id", "Names", "LoadState", "ActiveState", "SubState", "Job", "InvocationID", "MainPID"),
                    List.of("ControlGroup", "KillMode", "NeedDaemonReload", "DropInPaths", "BindReadOnlyPaths"),
                    List.of("ExecStart", "Where", "StopWhenUnneeded"),
                    List.of("WorkingDirectory", "Environment", "UnsetEnvironment"),
                    ENVIRONMENT_FILES,
                    COMMANDS_BEFORE_START,
                    REQUIREMENTS,
                    DEPENDENTS)
            .flatMap(List::stream)
            .toList();

    private static final Pattern WORD = Pattern.compile("\"((?:[^\"\\\\]|\\\\.)*)\"|(\\S+)");
    private static final Pattern ARGUMENTS = Pattern.compile("(?s)argv\\[]=(.*) ; ignore_errors=");
    private static final Pattern EXECUTABLE = Pattern.compile("^\\{ path=(/.*?) ; argv\\[]=");

    static UnitState parse(String output) {
        var properties = new HashMap<String, List<String>>();
        List<String> current = new ArrayList<>();
        for (var line : output.lines().toList()) {
            var name = line.substring(0, Math.max(0, line.indexOf('=')));
            if (NAMES.contains(name)) {
                current = properties.computeIfAbsent(name, _ -> new ArrayList<>());
                current.add(line.substring(name.length() + 1));
            } else if (!current.isEmpty()) {
                current.add(current.removeLast() + "\n" + line); // an argument of a command has a line break
            }
        }
        return new UnitState(properties);
    }

    String text(String name) {
        return String.join(" ", properties.getOrDefault(name, List.of()));
    }

    /// Returns the elements of a list. systemd quotes those with special characters.
    List<String> words(String name) {
        return WORD.matcher(text(name))
                .results()
                .map(word ->
                        word.group(2) != null ? word.group(2) : word.group(1).replaceAll("\\\\(.)", "$1"))
                .toList();
    }

    /// Returns the state as `systemctl status` shows it, such as `activating (auto-restart)`.
    public String describe() {
        return text("ActiveState") + " (" + text("SubState") + ")";
    }

    /// Returns whether it neither runs, nor starts or stops, nor has a job.
    public boolean isStopped() {
        return !hasJob() && List.of("inactive", "failed").contains(text("ActiveState"));
    }

    public boolean isStarting() {
        return text("ActiveState").equals("activating") && !awaitsAutomaticRestart();
    }

    public boolean isDeactivating() {
        return text("ActiveState").equals("deactivating");
    }

    /// Returns whether it stops, or waits for other units to stop first.
    public boolean isStopping() {
        return isDeactivating() || (text("ActiveState").equals("active") && hasJob());
    }

    public boolean awaitsAutomaticRestart() {
        return text("SubState").startsWith("auto-restart");
    }

    /// Returns whether a stop has got as far as signalling the processes.
    public boolean hasSignalled() {
        return text("SubState").startsWith("stop-") || text("SubState").startsWith("final-");
    }

    /// Returns whether a stop sends SIGTERM to this process of the unit.
    public boolean signals(long pid) {
        var mode = text("KillMode");
        return mode.equals("control-group")
                || (!mode.equals("none") && text("MainPID").equals(Long.toString(pid)));
    }

    public boolean hasJob() {
        return !job().isEmpty();
    }

    /// Returns the ID of its pending job; empty if there is none.
    public String job() {
        // Earlier versions print 0 for none.
        return text("Job").equals("0") ? "" : text("Job");
    }

    /// Returns the ID of its latest start; empty if there is none.
    public String invocation() {
        return text("InvocationID");
    }

    /// Returns whether its files have changed since systemd read them.
    public boolean needsReload() {
        return text("NeedDaemonReload").equals("yes");
    }

    public List<Path> dropIns() {
        return words("DropInPaths").stream().map(Path::of).toList();
    }

    /// Returns each `ExecCondition=` and `ExecStartPre=` with its command.
    public List<String> commandsBeforeStart() {
        var commands = new ArrayList<String>();
        for (var name : COMMANDS_BEFORE_START) {
            for (var value : properties.getOrDefault(name, List.of())) {
                var arguments = ARGUMENTS.matcher(value);
                if (!value.isBlank()) {
                    commands.add(name + "=" + (arguments.find() ? arguments.group(1) : value));
                }
            }
        }
        return commands;
    }

    /// Returns the file that `ExecStart=` names, if that has an absolute path.
    public Optional<Path> executable() {
        return EXECUTABLE
                .matcher(text("ExecStart"))
                .results()
                .map(path -> Path.of(path.group(1)))
                .findFirst();
    }

    /// Returns the words of `ExecStart=`, joined with spaces.
    String startCommand() {
        var arguments = ARGUMENTS.matcher(text("ExecStart"));
        return arguments.find() ? arguments.group(1) : "";
    }

    List<Path> environmentFiles() {
        return ENVIRONMENT_FILES.stream()
                .flatMap(name -> properties.getOrDefault(name, List.of()).stream())
                .filter(value -> value.startsWith("/"))
                .map(value -> Path.of(value.replaceFirst(" \\(ignore_errors=\\w+\\)$", "")))
                .toList();
    }

    List<String> requiredMounts() {
        return REQUIREMENTS.stream()
                .flatMap(name -> words(name).stream())
                .filter(name -> name.endsWith(".mount"))
                .distinct()
                .toList();
    }

    /// Returns whether a mount unit is active, and stays so while no unit needs it.
    boolean staysMounted() {
        return text("ActiveState").equals("active")
                && !hasJob()
                && !text("StopWhenUnneeded").equals("yes");
    }

    boolean requires(String unit) {
        return words("Requires").contains(unit) || words("BindsTo").contains(unit);
    }

    List<String> directDependents() {
        return DEPENDENTS.stream().flatMap(name -> words(name).stream()).toList();
    }
}
