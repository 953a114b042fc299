package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.load.DiskFigures;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// A process of `lab/reference/etcd-3.7/go-load`, which documents the commands. Unlike a generator on the JVM it has no
/// warm-up of its own, which would distort a server's first seconds. Not thread-safe.
final class GoLoad implements AutoCloseable {
    private final Cluster cluster;
    private final Process process;

    /// The result of one command.
    ///
    /// @param cpuSeconds the total CPU time of all members
    record Outcome(long operations, double seconds, double p99Millis, double cpuSeconds) {
        double perSecond() {
            return operations / seconds;
        }

        double cpuMicrosPerOperation() {
            return cpuSeconds * 1e6 / operations;
        }
    }

    GoLoad(Cluster cluster) throws IOException {
        this(cluster, cluster.members());
    }

    /// @param targets the members that get the load
    GoLoad(Cluster cluster, List<Member> targets) throws IOException {
        this.cluster = cluster;
        var command = new ArrayList<>(
                List.of(ReferencePrograms.path("go-load", "go-load").toString()));
        var tls = cluster.tls();
        if (tls != null) {
            command.addAll(List.of("-ca=" + tls.caFile(), "-cert=" + tls.certificate(), "-key=" + tls.key()));
        }
        targets.stream().map(Member::advertisedEndpoint).forEach(command::add);
        process = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    }

    /// Runs one command to completion.
    ///
    /// @throws IOException if a request failed, which also ends the process
    Outcome run(String name, long... arguments) throws IOException {
        double cpuBefore = Run.cpuSeconds(cluster);
        start(name, arguments);
        var outcome = await();
        return new Outcome(outcome.operations, outcome.seconds, outcome.p99Millis, Run.cpuSeconds(cluster) - cpuBefore);
    }

    /// The result of some writes and their compaction.
    ///
    /// @param outcome the operations and latencies of the writes, with the time and the CPU time of both
    /// @param diskKilobytes what each member has written to the disk for one write
    record CompactedWrites(Outcome outcome, double diskKilobytes) {}

    /// Runs a command that writes, and then compacts the writes of the previous call. A store that takes writes for
    /// long is compacted all the time. Nothing else may write to the members' disk.
    CompactedWrites runAndCompact(String name, long... arguments) throws IOException {
        var directory = cluster.member(0).dataDir();
        long bytesBefore = DiskFigures.writtenBytes(directory);
        var writes = run(name, arguments);
        var compaction = run("compact");
        double bytes = (double) (DiskFigures.writtenBytes(directory) - bytesBefore)
                / cluster.members().size();
        return new CompactedWrites(
                new Outcome(
                        writes.operations,
                        writes.seconds + compaction.seconds,
                        writes.p99Millis,
                        writes.cpuSeconds + compaction.cpuSeconds),
                bytes / 1e3 / writes.operations);
    }

    /// Waits until all members are healthy. Polling from this JVM would take CPU time from members that are starting.
    void awaitHealthy() throws IOException {
        start("healthy");
        try {
            var _ = await();
        } catch (IOException e) {
            var logs = cluster.members().stream().map(Member::logTail).toList();
            throw new IOException("a member is not healthy; the logs end:\n" + String.join("\n\n", logs), e);
        }
    }

    /// Starts a command, during which members may be restarted.
    void start(String name, long... arguments) throws IOException {
        var line = new StringBuilder(name);
        for (long argument : arguments) {
            line.append(' ').append(argument);
        }
        var commands = process.outputWriter(StandardCharsets.UTF_8);
        commands.write(line + "\n");
        commands.flush();
    }

    /// Waits for the end of the started command. Its outcome has no CPU time.
    Outcome await() throws IOException {
        var result = process.inputReader(StandardCharsets.UTF_8).readLine();
        if (result == null) {
            throw new IOException("go-load failed; the command and the reason are on standard error");
        }
        var fields = result.split(" ", -1);
        return new Outcome(
                Long.parseLong(fields[0]), Double.parseDouble(fields[1]), Double.parseDouble(fields[2]), Double.NaN);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
