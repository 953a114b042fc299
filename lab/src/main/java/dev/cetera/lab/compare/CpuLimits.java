package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/// Limits the CPU time of each member as a container does, with a cgroup of version 1 or 2. Needs root.
///
/// Confined to one thread, except for the shutdown hook that removes the cgroups.
final class CpuLimits implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final boolean IS_V2 = Files.exists(ROOT.resolve("cgroup.controllers"));

    /// The kernel's default period.
    private static final int PERIOD_MICROS = 100_000;

    private final List<Member> members;
    private final Thread shutdownHook = new Thread(this::remove);

    /// Moves running members into new cgroups.
    CpuLimits(List<Member> members, double cores) throws IOException {
        this.members = List.copyOf(members);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try {
            for (var member : members) {
                var group = Files.createDirectory(group(member));
                write(group.resolve(IS_V2 ? "cpu.max" : "cpu.cfs_quota_us"), Math.round(cores * PERIOD_MICROS));
                write(group.resolve("cgroup.procs"), member.pid());
            }
        } catch (IOException e) {
            close();
            throw new IOException("a CPU limit needs root, and the cpu controller under " + ROOT + ": " + e, e);
        }
    }

    private static void write(Path file, long value) throws IOException {
        Files.writeString(file, Long.toString(value), StandardOpenOption.WRITE);
    }

    private static Path group(Member member) {
        var name = "cetera-lab-" + ProcessHandle.current().pid() + "-" + member.peerPort();
        return (IS_V2 ? ROOT : ROOT.resolve("cpu")).resolve(name);
    }

    /// Launches a program inside the member's cgroup, so that its runtime sees the limit from the start.
    void launch(Member member, Program program) throws IOException {
        var processes = group(member).resolve("cgroup.procs").toString();
        var command = new ArrayList<>(List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", processes));
        command.addAll(program.command());
        member.launch(new Program(program.name(), command, program.environment()));
    }

    private void remove() {
        for (var member : members) {
            member.close();
            try {
                Files.deleteIfExists(group(member));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /// Kills the members, because only an empty cgroup can be removed.
    @Override
    public void close() {
        remove();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
    }
}
