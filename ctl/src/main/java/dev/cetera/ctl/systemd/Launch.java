package dev.cetera.ctl.systemd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// How a running process of etcd or Cetera was started. Immutable.
///
/// @param arguments without the program, and without the options of the JVM
public record Launch(long pid, boolean isCetera, List<String> arguments) {
    private static final String CETERA_MAIN_CLASS = "dev.cetera.launcher.Main";

    static Launch of(long pid) throws IOException {
        var words = readStrings(pid, "cmdline");
        int mainClass = words.indexOf(CETERA_MAIN_CLASS);
        return new Launch(
                pid,
                mainClass > 0,
                words.stream().skip(Math.max(mainClass, 0) + 1L).toList());
    }

    /// Finds a unit's member, or else its process of Cetera that has no backend open, such as one that waits to join.
    public static Optional<Launch> find(UnitState unit) throws IOException {
        var member = MemberProcess.find(unit);
        if (member.isPresent()) {
            return Optional.of(member.get().launch());
        }
        for (long pid : MemberProcess.processes(unit)) {
            try {
                var launch = of(pid);
                if (launch.isCetera) {
                    return Optional.of(launch);
                }
            } catch (NoSuchFileException _) {
                // It has exited.
            }
        }
        return Optional.empty();
    }

    /// Returns the `ETCD_*` variables, except the empty ones, which etcd ignores. They may hold passwords.
    public Map<String, String> variables() throws IOException {
        var variables = new HashMap<String, String>();
        for (var variable : readStrings(pid, "environ")) {
            int equals = variable.indexOf('=');
            if (variable.startsWith("ETCD_") && equals > 0 && equals < variable.length() - 1) {
                variables.putIfAbsent(variable.substring(0, equals), variable.substring(equals + 1));
            }
        }
        return variables;
    }

    /// Returns the words with which root runs a command with the process's user, groups, mounts and directory.
    ///
    /// The process may control what its mounts hold, so nothing is run from them before the change of user.
    /// `nsenter` would drop the supplementary groups if it set the group too.
    public List<String> commandPrefix() throws IOException {
        var proc = MemberProcess.proc(pid);
        var status = Files.readAllLines(proc.resolve("status"), ISO_8859_1);
        var groups = field(status, "Groups:").stream().map(id -> "+" + id).collect(Collectors.joining(","));
        var uid = field(status, "Uid:").get(1);
        var gid = field(status, "Gid:").get(1);
        // Entering a namespace needs a capability that a container may lack, even if it is the caller's own.
        var namespaces = new ArrayList<String>();
        if (!sharesNamespace(proc, "mnt")) {
            namespaces.add("--mount");
        }
        if (!sharesNamespace(proc, "pid")) {
            namespaces.add("--pid");
        }
        if (namespaces.isEmpty()) { // which the nsenter of Debian 13 refuses
            var directory = "--chdir=" + proc.resolve("cwd");
            var user = "--userspec=+" + uid + ":+" + gid;
            return List.of("env", directory, "chroot", "--skip-chdir", user, "--groups=" + groups, "/");
        }
        var prefix = new ArrayList<>(List.of("chroot", "--userspec=+0:+" + gid, "--groups=" + groups, "/", "nsenter"));
        prefix.addAll(namespaces);
        prefix.addAll(List.of("--target=" + pid, "--root", "--wd", "--setuid=" + uid, "--"));
        return List.copyOf(prefix);
    }

    /// Returns whether a process, given by its directory in `/proc`, is in this one's namespace of a type.
    static boolean sharesNamespace(Path proc, String type) throws IOException {
        return Files.readSymbolicLink(proc.resolve("ns/" + type))
                .equals(Files.readSymbolicLink(Path.of("/proc/self/ns", type)));
    }

    /// Of the IDs of a user or group, the second is the effective one.
    private static List<String> field(List<String> status, String name) {
        return status.stream()
                .filter(line -> line.startsWith(name))
                .flatMap(line -> List.of(line.split("\\s+", -1)).stream().skip(1))
                .filter(word -> !word.isEmpty())
                .toList();
    }

    /// Each string ends with a null byte, and may be empty.
    private static List<String> readStrings(long pid, String file) throws IOException {
        var text = new String(Files.readAllBytes(MemberProcess.proc(pid).resolve(file)), UTF_8);
        return List.of(text.replaceFirst("\0\\z", "").split("\0", -1));
    }
}
