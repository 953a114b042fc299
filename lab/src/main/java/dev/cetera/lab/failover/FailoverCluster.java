package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.cluster.SyncDelay;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Members whose peer links run through proxies, and whose syncs `strace` can delay. Confined to one thread.
public final class FailoverCluster implements AutoCloseable {
    /// On virtual threads, heartbeats would wait for a carrier behind the clients in this JVM.
    private final Network network = new Network(() -> Thread.ofPlatform().daemon());

    private final Cluster cluster;
    private final List<SyncDelay> tracers = new ArrayList<>();
    private @Nullable Member paused;

    /// The members that a rolling restart has yet to stop.
    private List<Member> toRestart = List.of();

    /// When the last process that a fault ended had exited.
    private long exitNanos;

    /// Starts a member whose process exited at `exitNanos`.
    interface Restarter {
        void restart(Member member, long exitNanos) throws IOException, InterruptedException;
    }

    /// Creates three members, which [#start] starts.
    public FailoverCluster(Path root) throws IOException {
        this(root, 3, List.of(), null);
    }

    FailoverCluster(Path root, int voters, List<String> flags, @Nullable ClusterTls clientTls) throws IOException {
        cluster = Cluster.withProxies(network, root, voters, flags, clientTls);
    }

    public Cluster start(List<Program> programs) throws IOException {
        cluster.start(programs).registerIds(network);
        cluster.members().forEach(member -> network.registerProcess(member.pid(), member.name()));
        return cluster;
    }

    Cluster cluster() {
        return cluster;
    }

    void addLearner(Program program) throws IOException, InterruptedException {
        cluster.addLearner("learner", cluster.leader(), network).start(program);
        cluster.registerIds(network);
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
            case LEADER_KILLED_ON_SLOW_DISKS -> {
                for (var follower : cluster.membersExcept(victim)) {
                    tracers.add(SyncDelay.start(cluster, follower, Duration.ofMillis(1150)));
                }
                victim.kill();
            }
            case LEADER_STOPPED -> victim.terminate();
            case FOLLOWER_LINK_CUT -> cut(victim, cluster.leader());
            case LEADER_HOST_LOST, FOLLOWER_ISOLATED, LEADER_ISOLATED -> setPeerLinks(victim, Conditions.SILENT);
            case FOLLOWER_DISK_HUNG, LEADER_DISK_HUNG -> tracers.add(SyncDelay.start(cluster, victim, SyncDelay.HANG));
            case FOLLOWER_DISK_SLOW, LEADER_DISK_SLOW ->
                tracers.add(SyncDelay.start(cluster, victim, Duration.ofMillis(400)));
            case LEADER_BACKEND_HUNG -> tracers.add(SyncDelay.start(cluster, victim, SyncDelay.HANG, "member/snap/db"));
            case FOLLOWER_LINK_SLOW ->
                setPeerLinks(
                        victim, Conditions.HEALTHY.withDelay(200_000_000, 0).withRate(100_000));
            case LEADER_PAUSED -> {
                victim.suspend();
                paused = victim;
            }
            case QUORUM_LOST -> cluster.members().forEach(member -> setPeerLinks(member, Conditions.SILENT));
            case ROLLING_RESTART -> {
                victim.terminate();
                toRestart = cluster.membersExcept(victim);
            }
        }
        exitNanos = System.nanoTime();
    }

    private void setPeerLinks(Member member, Conditions conditions) {
        cluster.membersExcept(member).forEach(other -> network.setBetween(member.name(), other.name(), conditions));
    }

    private void cut(Member first, Member second) {
        network.setBetween(first.name(), second.name(), Conditions.SILENT);
    }

    /// Ends the fault, and waits until all members are healthy.
    public void heal() throws IOException {
        try {
            heal((member, _) -> member.launch(member.program()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while ending a fault", e);
        }
    }

    void heal(Restarter restarter) throws IOException, InterruptedException {
        if (paused != null) {
            paused.resume();
            paused = null;
        }
        stopTracer();
        network.heal();
        for (var member : cluster.members()) {
            if (!member.isAlive()) {
                restarter.restart(member, exitNanos);
            }
        }
        cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
        for (var member : toRestart) {
            member.terminate();
            restarter.restart(member, System.nanoTime());
            member.awaitHealthy(Cluster.WAIT_TIMEOUT);
        }
        toRestart = List.of();
    }

    /// Ends a delay of syncs, for which the exit of a killed member also waits.
    public void stopTracer() {
        tracers.forEach(SyncDelay::close);
        tracers.clear();
    }

    @Override
    public void close() throws IOException {
        stopTracer();
        cluster.close();
        network.close();
    }
}
