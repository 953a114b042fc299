package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Members whose peer links run through proxies, and whose syncs `strace` can delay. Confined to one thread.
public final class FailoverCluster implements AutoCloseable {
    private final Network network = new Network();
    private final Cluster cluster;
    private @Nullable Process tracer;

    /// Creates three members, which [#start] starts.
    public FailoverCluster(Path root) throws IOException {
        cluster = Cluster.withProxies(network, root, 3, List.of());
    }

    public Cluster start(List<Program> programs) throws IOException {
        cluster.start(programs).registerIds(network);
        return cluster;
    }

    /// Returns the member that a fault would hit now.
    public Member victimOf(MemberFault fault) {
        var leader = cluster.leader();
        return fault.hitsLeader() ? leader : cluster.membersExcept(leader).getFirst();
    }

    /// Runs `go-failover` for `seconds`, with the fault from the end of the first on, and returns its figures.
    ///
    /// @throws IOException if it has found a write or an event that was lost or repeated
    public Map<String, Long> measure(MemberFault fault, int seconds) throws IOException, InterruptedException {
        var victim = victimOf(fault);
        var command = new ArrayList<>(
                List.of(ReferencePrograms.path("go-failover", "go-failover").toString(), String.valueOf(seconds)));
        if (fault != MemberFault.LEADER_HOST_LOST) {
            command.add(victim.endpoint());
        }
        cluster.membersExcept(victim).forEach(member -> command.add(member.endpoint()));
        var client = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
        try (var output = client.inputReader(StandardCharsets.UTF_8)) {
            var _ = output.readLine();
            Thread.sleep(1000);
            inject(fault, victim);
            var figures = new LinkedHashMap<String, Long>();
            output.lines()
                    .map(line -> line.split("=", 2))
                    .takeWhile(fields -> fields.length == 2)
                    .forEach(fields -> figures.put(fields[0], Long.parseLong(fields[1])));
            if (tracer != null && !tracer.isAlive()) {
                throw new IOException("strace cannot attach to a member; it needs root");
            }
            heal();
            if (client.waitFor() != 0) {
                throw new IOException(fault + ": go-failover failed; the reason is on standard error");
            }
            return figures;
        } finally {
            client.destroyForcibly();
        }
    }

    public void inject(MemberFault fault, Member victim) throws IOException, InterruptedException {
        switch (fault) {
            case LEADER_KILLED -> victim.kill();
            case LEADER_STOPPED -> victim.terminate();
            case FOLLOWER_LINK_CUT -> cut(victim, cluster.leader());
            case LEADER_HOST_LOST, FOLLOWER_ISOLATED, LEADER_ISOLATED ->
                cluster.membersExcept(victim).forEach(other -> cut(victim, other));
            case FOLLOWER_DISK_HUNG, LEADER_DISK_HUNG -> delaySyncs(victim, "600s");
            case FOLLOWER_DISK_SLOW, LEADER_DISK_SLOW -> delaySyncs(victim, "400ms");
        }
    }

    private void cut(Member first, Member second) {
        network.setBetween(first.name(), second.name(), Conditions.SILENT);
    }

    private void delaySyncs(Member member, String delay) throws IOException {
        tracer = new ProcessBuilder(
                        "strace",
                        "--quiet=all",
                        "--follow-forks",
                        "--output=/dev/null",
                        "--trace=fsync,fdatasync",
                        "--inject=fsync,fdatasync:delay_enter=" + delay,
                        "--attach=" + member.pid())
                .redirectError(Redirect.INHERIT)
                .start();
    }

    /// Ends the fault, and waits until all members are healthy.
    public void heal() throws IOException {
        stopTracer();
        network.heal();
        for (var member : cluster.members()) {
            if (!member.isAlive()) {
                member.launch(member.program());
            }
        }
        cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
    }

    /// Ends a delay of syncs, for which the exit of a killed member also waits.
    public void stopTracer() {
        if (tracer != null) {
            tracer.destroyForcibly().onExit().join();
            tracer = null;
        }
    }

    @Override
    public void close() throws IOException {
        stopTracer();
        cluster.close();
        network.close();
    }
}
