package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// One real cluster. It performs each life-cycle step after [Topology] has applied it, then waits until the cluster
/// reaches the predicted state.
///
/// Used by one thread at a time.
final class Deployment implements AutoCloseable {
    private final Side side;
    private final Topology topology;
    private final Programs programs;
    private final Processes processes;
    private final Client client;
    private final Workloads workloads;
    private final OfflineTools tools;

    /// The `--initial-cluster` value of the initial members.
    private final String initialClusterFlag;

    private boolean downgradeEnabled;

    Deployment(Side side, Path directory, Programs programs, Topology topology, Supplier<TrackedState> trackedState)
            throws IOException {
        this.side = side;
        this.topology = topology;
        this.programs = programs;
        this.processes = new Processes(side, directory);
        this.client = new Client(
                processes, topology, trackedState, programs.options().contains(Script.Option.EXPLICIT_EMPTY_ENDS));
        this.workloads = new Workloads(processes, client, trackedState);
        this.tools = new OfflineTools(processes, client);
        this.initialClusterFlag = initialCluster(topology.members());
        for (int member : topology.members()) {
            processes.member(member).releasePorts();
        }
    }

    Client client() {
        return client;
    }

    Processes processes() {
        return processes;
    }

    /// Performs a step and returns its output, which must be the same in both clusters.
    String perform(Step step) throws IOException, InterruptedException {
        String output = "";
        if (step instanceof Launch launch) {
            launch(launch);
        } else if (step instanceof Operation operation) {
            output = perform(operation);
        }
        awaitPredictedState();
        return output;
    }

    private void launch(Launch launch) throws IOException, InterruptedException {
        client.close();
        Collection<Integer> members = launch.servers().keySet();
        switch (launch.mode()) {
            case START -> {
                for (int member : members) {
                    start(member, bootstrapFlags(member));
                }
            }
            case RESTORE -> {
                killAll();
                downgradeEnabled = false;
                for (int member : members) {
                    tools.restore(member, topology.version(), initialCluster(members));
                }
                for (int member : members) {
                    start(member, releaseFlag(member));
                }
                if (side == Side.MIXED) {
                    raiseRestoredVersion();
                }
            }
            case FORCE_NEW_CLUSTER -> {
                // etcd drops WAL entries beyond the persisted commit index, which is up to date only after a clean
                // shutdown.
                int survivor = members.iterator().next();
                processes.terminate(survivor);
                killAll();
                start(
                        survivor,
                        server(survivor).isCetera()
                                ? List.of("--force-new-cluster", "--feature-gates=ForceNewClusterBumpRevision=false")
                                : List.of("--force-new-cluster"));
            }
        }
    }

    private String perform(Operation operation) throws IOException, InterruptedException {
        int member = operation.member();
        int via = operation.via();
        switch (operation.action()) {
            case STOP -> {
                client.close();
                processes.terminate(member);
            }
            case KILL -> {
                client.close();
                processes.kill(member);
            }
            case LEAD -> {}
            case ADD_VOTER, ADD_LEARNER -> {
                processes.member(member).releasePorts();
                boolean learner = operation.action() == Step.Action.ADD_LEARNER;
                return sendExpectingSuccess(via, AdminRequests.memberAdd(Placeholders.peerUrl(member), learner));
            }
            case PROMOTE -> {
                // etcd 3.4.23 forwards a promotion without its token.
                return promote(member, topology.version().isAtLeast(Release.V3_5) ? via : topology.leader());
            }
            case REMOVE -> {
                processes.expectExit(member);
                String output = sendExpectingSuccess(via, AdminRequests.memberRemove(member));
                if (processes.member(member).isAlive()) {
                    processes.kill(member);
                }
                return output;
            }
            case FILL -> workloads.fill(member, Programs.entriesToForceSnapshot(topology.version()));
            case EXPIRE -> workloads.expireLease(member);
            case UPGRADE -> {
                if (side == Side.MIXED) {
                    upgrade(member);
                }
                restartOutdatedMembers();
            }
            case DOWNGRADE -> downgrade(member);
            case BACKUP -> tools.saveSnapshot(member);
            case COPY_BACKEND -> tools.copyBackend(member);
            case DEFRAG -> tools.defragment(member, releaseOf(member));
            case INSPECT -> {
                return tools.inspect(member, releaseOf(member));
            }
        }
        return "";
    }

    private List<String> bootstrapFlags(int member) {
        if (Files.exists(processes.member(member).dataDir())) {
            return List.of();
        }
        if (!topology.isInitialMember(member)) {
            return List.of(
                    "--initial-cluster-state=existing", "--initial-cluster=" + initialCluster(topology.members()));
        }
        var flags = new ArrayList<>(releaseFlag(member));
        flags.add("--initial-cluster=" + initialClusterFlag);
        return List.copyOf(flags);
    }

    /// Cetera gets the release as a flag only when a cluster is created. Otherwise it must detect it.
    private List<String> releaseFlag(int member) {
        return server(member).isCetera() ? List.of("--initial-cluster-release=" + topology.version()) : List.of();
    }

    private void start(int member, List<String> flags) throws IOException {
        Server server = server(member);
        processes.launch(member, server, programs.member(server, releaseOf(member)), flags);
    }

    private void killAll() throws InterruptedException {
        for (int member : processes.running()) {
            processes.kill(member);
        }
    }

    private String promote(int learner, int via) {
        Request request = AdminRequests.memberPromote(learner);
        var lastOutcome = new AtomicReference<Outcome>();
        processes.await("promote", () -> {
            Outcome outcome = client.sendAsRoot(via, request);
            lastOutcome.set(outcome);
            return outcome.failedWith("in sync with leader") ? outcome.toString() : null;
        });
        return formatOutcome(request, Objects.requireNonNull(lastOutcome.get()));
    }

    private String sendExpectingSuccess(int via, Request request) {
        client.catchUp(via);
        return formatOutcome(request, client.sendAsRoot(via, request));
    }

    private String formatOutcome(Request request, Outcome outcome) {
        if (!outcome.succeeded()) {
            throw processes.failure(Finding.Kind.RESPONSE, request.rpc().name(), "refused: " + outcome);
        }
        return Normalizer.normalize(request.message(), outcome).toString();
    }

    /// Upgrades a restored cluster, because a Cetera member keeps it at the backup's version until an upgrade is
    /// requested.
    private void raiseRestoredVersion() {
        topology.running().forEach(client::catchUp);
        for (int member : topology.running()) {
            if (server(member).isCetera() && !client.get(member, "/version").contains(versionField())) {
                upgrade(member);
            }
        }
    }

    private void upgrade(int member) {
        Message change = ChangeReleaseRequest.newBuilder()
                .setTarget(topology.version().toString())
                .build();
        var request = new Request(Rpc.of(ReleaseGrpc.getChangeMethod()), change);
        processes.await("upgrade", () -> {
            Outcome outcome = client.sendAsRoot(member, request);
            return outcome.succeeded()
                            && outcome.as(ChangeReleaseResponse.class).getComplete()
                    ? null
                    : outcome.toString();
        });
    }

    private void downgrade(int via) throws IOException, InterruptedException {
        var logLengths = new HashMap<Integer, Long>();
        for (int member : topology.running()) {
            logLengths.put(member, processes.member(member).logLength());
        }
        var _ = sendExpectingSuccess(
                via,
                AdminRequests.downgrade(
                        DowngradeAction.ENABLE, topology.version().toString()));
        downgradeEnabled = true;
        logLengths.forEach((member, length) -> processes.await(
                "downgrade",
                () -> log(member, length).contains("The server is ready to downgrade")
                        ? null
                        : "m" + member + " is not ready"));
        // Like their counterparts, Cetera members report the lower release only after a restart.
        for (int member : topology.running()) {
            if (server(member).isCetera()) {
                restart(member);
            }
        }
        restartOutdatedMembers();
    }

    private String log(int member, long offset) {
        try {
            return processes.member(member).logFrom(offset);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Restarts the Go counterparts of Cetera members in the all-Go cluster, so that they run the release of the
    /// new cluster version.
    private void restartOutdatedMembers() throws IOException, InterruptedException {
        for (int member : topology.running()) {
            if (!server(member).equals(processes.server(member))) {
                restart(member);
            }
        }
    }

    private void restart(int member) throws IOException, InterruptedException {
        client.close();
        processes.terminate(member);
        start(member, List.of());
        topology.runningVoters().forEach(client::catchUp);
    }

    /// Waits until all running members are serving and caught up, with the predicted cluster version and leader.
    void awaitPredictedState() {
        if (!topology.hasQuorum()) {
            return;
        }
        topology.running().forEach(client::catchUp);
        for (int member : topology.running()) {
            processes.await("cluster version", () -> {
                String version = client.get(member, "/version");
                return version.contains(versionField()) ? null : "m" + member + " reports " + version;
            });
        }
        awaitPublished();
        if (downgradeEnabled && !topology.isDowngrading()) {
            awaitEndOfDowngrade();
        }
        restoreLeader();
    }

    /// Waits until every running member has published its client URLs. Listing the members also records their IDs.
    private void awaitPublished() {
        processes.await("member list", () -> {
            Outcome list = client.sendAsRoot(topology.leader(), Request.empty("MemberList"));
            boolean complete = list.succeeded()
                    && list.as(MemberListResponse.class).getMembersList().stream()
                            .noneMatch(member ->
                                    topology.isRunning((int) member.getID()) && member.getClientURLsCount() == 0);
            return complete ? null : list.toString();
        });
    }

    private void awaitEndOfDowngrade() {
        // Validation fails with "in progress" only while a downgrade is enabled.
        Request validate = AdminRequests.downgrade(
                DowngradeAction.VALIDATE, topology.version().previous().toString());
        processes.await("end of the downgrade", () -> {
            Outcome outcome = client.sendAsRoot(topology.leader(), validate);
            return outcome.failedWith("in progress") ? outcome.toString() : null;
        });
        downgradeEnabled = false;
    }

    /// Transfers leadership to the predicted leader, after a step or after an election caused by machine load.
    void restoreLeader() {
        int target = topology.leader();
        processes.await("leader", () -> {
            for (int member : topology.runningVoters()) {
                Outcome status = client.sendAsRoot(member, Request.empty("Status"));
                if (!status.succeeded()) {
                    return "m" + member + ": " + status;
                }
                long leader = status.as(StatusResponse.class).getLeader();
                if (leader != target) {
                    return topology.runningVoters().contains((int) leader)
                            ? "leader m" + leader + ": " + moveLeader((int) leader, target)
                            : "m" + member + " has no leader";
                }
            }
            return null;
        });
    }

    private Outcome moveLeader(int leader, int target) {
        return client.attemptAsRoot(leader, AdminRequests.moveLeader(target));
    }

    private String versionField() {
        return "\"etcdcluster\":\"" + (topology.isProvisional() ? "3.0" : topology.version()) + ".0\"";
    }

    private Server server(int member) {
        return side == Side.MIXED ? topology.server(member) : topology.referenceServer(member);
    }

    private Release releaseOf(int member) {
        return Objects.requireNonNull(topology.referenceServer(member).goRelease());
    }

    private String initialCluster(Collection<Integer> members) {
        return members.stream()
                .map(member -> "m" + member + "=" + processes.member(member).peerUrl())
                .collect(Collectors.joining(","));
    }

    @Override
    public void close() {
        client.close();
        processes.close();
    }
}
