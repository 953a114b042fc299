package dev.cetera.lab.sim.autopilot;

import dev.cetera.cluster.Member;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The processes whose flags describe one cluster, with their clients and invariants. It also tracks whether a fault or
/// the operator may have cost the quorum. Confined to the simulation thread.
final class AutopilotDeployment {
    /// The time within which a proposal is committed or lost, if the cluster serves.
    private static final long PROPOSAL_LIFETIME = 7 * EventQueue.SECOND;

    final AutopilotInvariants invariants;
    final AutopilotClients clients;

    private final AutopilotWorld world;
    private final String hostPrefix;
    private final String namePrefix;
    private final String token;
    private final List<AutopilotProcess> processes = new ArrayList<>();

    /// Whether data may be destroyed even if that costs the quorum.
    private final boolean allowsQuorumLoss;

    private boolean quorumMayBeLost;
    private long quorumRiskedNanos;

    /// Creates the initial members, and starts them within a second.
    ///
    /// @param hostPrefix the start of the hosts' names in the trace
    /// @param namePrefix the start of the members' names
    AutopilotDeployment(
            AutopilotWorld world,
            String hostPrefix,
            String namePrefix,
            String token,
            List<String> peerUrls,
            boolean allowsQuorumLoss) {
        this.world = world;
        this.hostPrefix = hostPrefix;
        this.namePrefix = namePrefix;
        this.token = token;
        this.allowsQuorumLoss = allowsQuorumLoss;
        this.invariants = new AutopilotInvariants(world, this);
        this.clients = new AutopilotClients(world, this);
        var initialCluster = new TreeMap<String, String>();
        peerUrls.forEach(url -> initialCluster.put(namePrefix + (initialCluster.size() + 1), url));
        for (var name : initialCluster.keySet()) {
            world.scheduleWithin(1_000, add(AutopilotFlags.initial(name, token, initialCluster))::enable);
        }
        world.deployments.add(this);
        clients.start();
    }

    @Override
    public String toString() {
        return "deployment " + hostPrefix;
    }

    /// Adds a process with `--join`, which has yet to be enabled.
    AutopilotProcess addJoiner(String peerUrl) {
        return add(AutopilotFlags.joining(namePrefix + (processes.size() + 1), peerUrl, token, peerUrls()));
    }

    private AutopilotProcess add(AutopilotFlags flags) {
        var process = new AutopilotProcess(world, this, hostPrefix + (processes.size() + 1), flags);
        processes.add(process);
        world.add(process);
        return process;
    }

    /// Gives a process a peer URL, and `--join` with those of all others.
    void move(AutopilotProcess process, String peerUrl) {
        var contacts = new ArrayList<>(peerUrls());
        contacts.remove(process.flags().peerUrl());
        process.configure(process.flags().movedTo(peerUrl, contacts.isEmpty() ? List.of(peerUrl) : contacts));
    }

    // Observable state

    String token() {
        return token;
    }

    /// Returns the processes that are members or are meant to become members.
    List<AutopilotProcess> processes() {
        return processesWhere(_ -> true);
    }

    List<AutopilotProcess> processesWhere(Predicate<AutopilotProcess> condition) {
        return processes.stream()
                .filter(process -> !process.isRetired() && condition.test(process))
                .toList();
    }

    List<String> peerUrls() {
        return processes().stream().map(process -> process.flags().peerUrl()).toList();
    }

    /// Returns the leader with the highest term.
    Optional<Host> leader() {
        return processes.stream()
                .map(process -> process.host)
                .filter(Host::isLeader)
                .max(Comparator.comparingLong(host -> host.state().status().term()));
    }

    /// Returns the leader's member list, or an empty one.
    List<Member> members() {
        return leader().map(host -> host.state().membership().members()).orElse(List.of());
    }

    /// Returns the leader's member list or, without a leader, that of the member which has applied most.
    List<Member> latestMembers() {
        return leader().or(() -> processesWhere(invariants::isIntact).stream()
                        .map(process -> process.host)
                        .filter(Host::isUp)
                        .max(Comparator.comparingLong(host -> host.state().appliedIndex())))
                .map(host -> host.state().membership().members())
                .orElse(List.of());
    }

    /// Returns whether every process serves, and sees exactly one voter for each process, at that process's URL.
    boolean isComplete() {
        var activeProcesses = processes();
        return activeProcesses.stream().allMatch(process -> {
            if (!process.isServing()) {
                return false;
            }
            var membership = process.host.state().membership();
            return membership.members().size() == activeProcesses.size()
                    && activeProcesses.stream().allMatch(other -> {
                        var member = membership.member(other.host.memberId());
                        return member != null
                                && !member.learner()
                                && member.peerUrls()
                                        .equals(List.of(other.flags().peerUrl()));
                    });
        });
    }

    // Quorum

    /// Returns whether the cluster need not recover without `--force-new-cluster`.
    boolean quorumMayBeLost() {
        return quorumMayBeLost;
    }

    /// Decides whether a process may lose its data or its membership now. Another process always keeps the data.
    boolean mayLoseData(AutopilotProcess victim) {
        return !processesWhere(other -> other != victim && invariants.isIntact(other))
                        .isEmpty()
                && allowsStep(invariants.quorumSurvives(victim, processes().size()));
    }

    /// Decides whether a step is taken, and records it if it may cost the quorum.
    boolean allowsStep(boolean isSafe) {
        if (allowsQuorumLoss && !isSafe) {
            riskQuorum();
        }
        return allowsQuorumLoss || isSafe;
    }

    void riskQuorum() {
        quorumMayBeLost = true;
        quorumRiskedNanos = world.now();
    }

    /// Records a recovery or a restore, after which autopilot must repair everything else.
    void onQuorumRestored() {
        quorumMayBeLost = false;
    }

    /// Ends the exemptions of a cluster that has proved to be healthy.
    void updateQuorumRisk() {
        if (isComplete() && clients.hasServedSince(quorumRiskedNanos + PROPOSAL_LIFETIME)) {
            quorumMayBeLost &= !processes().stream().allMatch(invariants::isIntact);
        }
    }
}
