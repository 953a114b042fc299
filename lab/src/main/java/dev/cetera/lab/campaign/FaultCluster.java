package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Network;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The cluster of a round, with the operations that process and machine faults need.
///
/// Confined to the round's thread, except where its components allow otherwise.
final class FaultCluster {
    private final Cluster cluster;
    private final Network network;
    private final LeaderMonitor leaderMonitor;
    private final EventLog eventLog;
    private final Random random;
    private final int startMillis;
    private final Map<Member, Program> programs = new HashMap<>();
    /// The members that may be down: those killed or stopped on purpose, and those passed to [#allowExit].
    private final Set<Member> expectedDown = new HashSet<>();
    /// Held while a fault changes the network conditions.
    private final Lock networkLock = new ReentrantLock();

    FaultCluster(
            Cluster cluster,
            Network network,
            LeaderMonitor leaderMonitor,
            EventLog eventLog,
            Random random,
            Map<Member, Program> programs,
            int startMillis) {
        this.startMillis = startMillis;
        this.cluster = cluster;
        this.network = network;
        this.leaderMonitor = leaderMonitor;
        this.eventLog = eventLog;
        this.random = random;
        this.programs.putAll(programs);
    }

    Cluster cluster() {
        return cluster;
    }

    Network network() {
        return network;
    }

    Lock networkLock() {
        return networkLock;
    }

    LeaderMonitor leaderMonitor() {
        return leaderMonitor;
    }

    Random random() {
        return random;
    }

    /// Returns how long the initial cluster start took, until all members were serving.
    int startMillis() {
        return startMillis;
    }

    void logEvent(String event) {
        eventLog.logEvent(event);
    }

    /// Returns all members in random order.
    List<Member> shuffled() {
        var members = new ArrayList<>(cluster.members());
        Collections.shuffle(members, random);
        return members;
    }

    /// Returns the leader with probability 1/2 if there is one, and otherwise a random member.
    Member victim() {
        Member leader = leaderMonitor.leader();
        return leader != null && random.nextBoolean() ? leader : shuffled().getFirst();
    }

    /// Returns a random member other than the last observed leader.
    Member follower() {
        @Nullable Member leader = leaderMonitor.leader();
        return shuffled().stream()
                .filter(member -> member != leader)
                .findFirst()
                .orElseThrow();
    }

    /// Sends SIGKILL. Does nothing if the member is already down as expected.
    void kill(Member member) throws InterruptedException {
        if (isRunning(member)) {
            leaderMonitor.recordLoss(member);
            member.kill();
            expectedDown.add(member);
        }
    }

    /// Sends SIGTERM and waits for the process to exit.
    void stop(Member member) throws InterruptedException {
        if (isRunning(member)) {
            leaderMonitor.recordLoss(member);
            var _ = member.terminate();
            expectedDown.add(member);
        }
    }

    /// Restarts all members that are down.
    void restartIfDown() throws IOException, InterruptedException {
        for (Member member : cluster.members()) {
            restartIfDown(member);
        }
    }

    void restartIfDown(Member member) throws IOException, InterruptedException {
        if (!isRunning(member)) {
            expectedDown.remove(member);
            member.launch(program(member));
        }
    }

    /// Returns whether the member's process is alive.
    ///
    /// @throws AssertionError if it exited without having been killed, stopped or passed to [#allowExit]
    private boolean isRunning(Member member) throws InterruptedException {
        boolean alive = member.isAlive();
        if (!alive && !expectedDown.contains(member)) {
            throw new AssertionError(member.name() + " ended by itself with " + member.awaitExit() + "; its log ends:\n"
                    + member.logTail());
        }
        return alive;
    }

    private Program program(Member member) {
        Program program = programs.get(member);
        if (program == null) {
            throw new IllegalArgumentException(member.name() + " is not in this cluster");
        }
        return program;
    }

    /// Allows `member` to exit, or to have exited, without failing the round. Applies until its next restart.
    void allowExit(Member member) {
        expectedDown.add(member);
    }

    /// Waits until all members are healthy. Returns false on timeout.
    boolean awaitAllHealthy(long timeoutNanos) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < timeoutNanos) {
            if (cluster.members().stream().allMatch(FaultCluster::isHealthy)) {
                return true;
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
        return false;
    }

    private static boolean isHealthy(Member member) {
        try {
            return member.isHealthy();
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// Sleeps for a random time of up to `maxMillis`.
    void sleepUpTo(int maxMillis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(maxMillis + 1));
    }
}
