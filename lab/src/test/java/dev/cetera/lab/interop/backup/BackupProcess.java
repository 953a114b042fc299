package dev.cetera.lab.interop.backup;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// A `ceteractl backup run` process, by default on the directory `backups`, and the offline commands on that backup,
/// which run in this JVM. Confined to its test's thread.
public final class BackupProcess implements AutoCloseable {
    private final Path root;
    private final Path log;
    private final Process process;
    private final Map<String, String> environment;

    /// The flags with which the offline commands read the backup.
    private final String sourceFlags;

    public BackupProcess(Path root, ProcessBuilder command) throws IOException {
        this(root, command, Map.of(), "--from=" + root.resolve("backups"));
    }

    BackupProcess(Path root, ProcessBuilder command, Map<String, String> environment, String sourceFlags)
            throws IOException {
        this.environment = environment;
        this.sourceFlags = sourceFlags;
        command.environment().putAll(environment);
        this.root = root;
        this.log = Files.createTempFile(root, "backup-", ".log");
        command.environment().putAll(Program.underTest().environment());
        this.process = command.directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    public static BackupProcess start(Path root, List<Member> members, String... flags) throws IOException {
        return new BackupProcess(root, command("backups", members, flags));
    }

    static ProcessBuilder command(String destination, List<Member> members, String... flags) {
        var command = new ArrayList<>(List.of(
                Program.repository().resolve("bin/ceteractl").toString(),
                "backup",
                "run",
                "--to=" + destination,
                "--endpoints=" + members.stream().map(Member::endpoint).collect(Collectors.joining(","))));
        command.addAll(List.of(flags));
        return new ProcessBuilder(command);
    }

    /// Runs `list`, `verify` or `restore` with its flags.
    Result runOffline(String arguments) {
        return new CommandLines("", root).ceteractl(environment, Line.of("backup " + arguments + " " + sourceFlags));
    }

    /// Returns the output of a command that must succeed.
    String runOk(String arguments) {
        var result = runOffline(arguments);
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        return result.out();
    }

    /// Restores each of the members, which have no data directory.
    void restore(List<Member> members, String restorePointFlag) {
        var initialCluster =
                members.stream().map(peer -> peer.name() + "=" + peer.peerUrl()).collect(Collectors.joining(","));
        for (var member : members) {
            var _ = runOk("restore " + restorePointFlag + " --name=" + member.name() + " --data-dir=" + member.dataDir()
                    + " --initial-advertise-peer-urls=" + member.peerUrl() + " --initial-cluster=" + initialCluster);
        }
    }

    /// Waits until the last range belongs to the chain and reaches the revision.
    public void awaitRestorable(int chain, long revision) {
        Await.await("chain " + chain + " reaches revision " + revision + "; see " + log, WAIT_TIMEOUT, () -> {
            var lastRow = runOffline("list").out().lines().toList().getLast().split(", ", -1);
            return Integer.parseInt(lastRow[0]) == chain && Long.parseLong(lastRow[3]) >= revision;
        });
    }

    void awaitLog(String text) {
        Await.await(log + " has: " + text, WAIT_TIMEOUT, () -> log().contains(text));
    }

    boolean isAlive() {
        return process.isAlive();
    }

    String log() throws IOException {
        return Files.readString(log);
    }

    int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        return process.exitValue();
    }

    /// Sends SIGTERM, and returns the exit code.
    int terminate() throws InterruptedException {
        process.destroy();
        return awaitExit();
    }

    /// Sends SIGKILL.
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
