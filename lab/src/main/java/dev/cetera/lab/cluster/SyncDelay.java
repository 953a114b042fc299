package dev.cetera.lab.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Delays a member's syncs with `strace`, until it is closed. The exit of a killed member waits for that too.
public final class SyncDelay implements AutoCloseable {
    /// A delay that outlasts every test.
    public static final Duration HANG = Duration.ofMinutes(10);

    private final Process tracer;

    private SyncDelay(Process tracer) {
        this.tracer = tracer;
    }

    /// Returns once the delay is in force.
    ///
    /// @param files the only files to delay, relative to the data directory; none for all
    public static SyncDelay start(Cluster cluster, Member member, Duration delay, String... files) throws IOException {
        var command = new ArrayList<>(List.of(
                "strace",
                "--quiet=all",
                "--follow-forks",
                "--output=/dev/null",
                "--trace=fsync,fdatasync",
                "--inject=fsync,fdatasync:delay_enter=" + delay.toMillis() + "ms",
                "--attach=" + member.pid()));
        for (var file : files) {
            command.add("--trace-path=" + member.dataDir().resolve(file).toRealPath());
        }
        var tracer = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        cluster.eventually("strace has attached", () -> !tracer.isAlive() || areAllThreadsTraced(member));
        if (!tracer.isAlive()) {
            throw new IOException("strace cannot attach to a member; it needs root");
        }
        return new SyncDelay(tracer);
    }

    private static boolean areAllThreadsTraced(Member member) {
        try (var threads = Files.newDirectoryStream(Path.of("/proc/" + member.pid() + "/task"))) {
            for (var thread : threads) {
                if (Files.readString(thread.resolve("status")).contains("TracerPid:\t0")) {
                    return false;
                }
            }
            return true;
        } catch (IOException _) {
            return false; // a thread has ended meanwhile
        }
    }

    @Override
    public void close() {
        tracer.destroyForcibly().onExit().join();
    }
}
