package dev.cetera.ctl.systemd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The process of a unit that has a member's backend open. A wrapper script may be the main process instead. Immutable.
///
/// @param program its executable
/// @param snapDirectory the directory of its backend
/// @param walDirectory null until it has opened its WAL
public record MemberProcess(
        ProcessHandle handle,
        boolean isCetera,
        OpenFile program,
        OpenFile snapDirectory,
        @Nullable OpenFile walDirectory) {
    /// The mount points of systemd's hierarchy of control groups: unified, hybrid and legacy.
    private static final List<String> HIERARCHIES =
            List.of("/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd");

    /// A file of the process.
    ///
    /// @param path as the process sees it. With other mounts, the host has another file there.
    /// @param key its device and inode
    public record OpenFile(Path path, Object key) {
        /// Returns whether a path of the host names this file.
        public boolean isAt(Path hostPath) {
            try {
                return key.equals(keyOf(hostPath));
            } catch (IOException _) {
                return false;
            }
        }
    }

    /// Finds the process in a unit's control group.
    ///
    /// @throws AccessDeniedException if the caller may not examine the unit's processes
    public static Optional<MemberProcess> find(UnitState unit) throws AccessDeniedException {
        MemberProcess found = null;
        for (long pid : processes(unit)) {
            try {
                var process = examine(pid);
                // A backup job of the unit may have the backend open too.
                if (process != null && (found == null || found.walDirectory == null)) {
                    found = process;
                }
            } catch (AccessDeniedException e) {
                throw e;
            } catch (IOException | UncheckedIOException _) {
                // It has exited.
            }
        }
        return Optional.ofNullable(found);
    }

    static List<Long> processes(UnitState unit) {
        var controlGroup = unit.text("ControlGroup");
        var pids = new ArrayList<Long>();
        for (var hierarchy : controlGroup.isEmpty() ? List.<String>of() : HIERARCHIES) {
            try (var files = Files.walk(Path.of(hierarchy + controlGroup))) {
                for (var file :
                        files.filter(path -> path.endsWith("cgroup.procs")).toList()) {
                    Files.readAllLines(file).forEach(pid -> pids.add(Long.valueOf(pid)));
                }
                return pids;
            } catch (IOException | UncheckedIOException _) {
                // The host has another hierarchy, or the unit has just stopped.
            }
        }
        return pids;
    }

    private static @Nullable MemberProcess examine(long pid) throws IOException {
        var proc = proc(pid);
        var files = openFiles(pid);
        var backend = files.stream().filter(file -> file.endsWith("snap/db")).findFirst();
        var handle = ProcessHandle.of(pid);
        if (backend.isEmpty() || handle.isEmpty()) {
            return null;
        }
        var segment =
                files.stream().filter(file -> file.toString().endsWith(".wal")).findFirst();
        var executable = proc.resolve("exe");
        return new MemberProcess(
                handle.get(),
                Launch.of(pid).isCetera(),
                new OpenFile(Files.readSymbolicLink(executable), keyOf(executable)),
                directoryOf(proc, backend.get()),
                segment.isEmpty() ? null : directoryOf(proc, segment.get()));
    }

    /// Unlike a member's files, their directories are not replaced while it runs.
    private static OpenFile directoryOf(Path proc, Path file) throws IOException {
        var directory = file.resolveSibling(".").normalize();
        return new OpenFile(directory, keyOf(Path.of(proc + "/root" + directory)));
    }

    private static Object keyOf(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    static Path proc(long pid) {
        return Path.of("/proc", Long.toString(pid));
    }

    /// Returns the targets of a process's file descriptors, such as `/var/log/etcd.log` and `socket:[4711]`.
    static List<Path> openFiles(long pid) throws IOException {
        try (var descriptors = Files.list(proc(pid).resolve("fd"))) {
            return descriptors.flatMap(MemberProcess::target).toList();
        }
    }

    private static Stream<Path> target(Path descriptor) {
        try {
            return Stream.of(Files.readSymbolicLink(descriptor));
        } catch (IOException _) {
            return Stream.empty(); // it was closed
        }
    }

    public Launch launch() throws IOException {
        return Launch.of(handle.pid());
    }

    /// Returns the path under which the host finds a file of the process.
    public Path resolve(Path file) {
        return Path.of(proc(handle.pid()) + (file.isAbsolute() ? "/root" : "/cwd/") + file);
    }

    /// Returns `Cetera` or `etcd`.
    public String name() {
        return isCetera ? "Cetera" : "etcd";
    }
}
