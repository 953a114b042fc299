package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.ceterapb.SelfCheck;
import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.RetentionCheck;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.Feature;
import dev.cetera.version.Product;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Reports this member's state to its peers, and collects theirs. It also works without `--autopilot`, for the cluster
/// status. Thread-safe.
public final class Observer {
    private static final String COMMIT = Product.knownCommit();

    private final MemberState state;
    private final BooleanSupplier isPublished;
    private final BooleanSupplier isBehind;
    private final PeerClient peerClient;
    private final RaftTransport transport;
    private final Supplier<String> activity;
    private final Supplier<ClusterHistory> history;

    /// The members that have run etcd since this one diverged. Their data stays the same if Cetera takes it over.
    private final Set<Long> etcdMembers = ConcurrentHashMap.newKeySet();

    /// Creates the observer of a member without `--autopilot`.
    public static Observer of(Engine engine) {
        var config = engine.state().config();
        return of(engine, () -> "", () -> new ClusterHistory(0, List.of(), ClusterHistory.explicitToken(config)));
    }

    /// Creates an observer.
    ///
    /// @param activity supplies [MemberReport#getActivity]
    static Observer of(Engine engine, Supplier<String> activity, Supplier<ClusterHistory> history) {
        return new Observer(
                engine.state(), engine.tasks()::isPublished, engine::isBehind, engine.environment(), activity, history);
    }

    private Observer(
            MemberState state,
            BooleanSupplier isPublished,
            BooleanSupplier isBehind,
            NodeEnvironment environment,
            Supplier<String> activity,
            Supplier<ClusterHistory> history) {
        this.state = state;
        this.isPublished = isPublished;
        this.isBehind = isBehind;
        this.peerClient = environment.peers();
        this.transport = environment.transport();
        this.history = history;
        this.activity = () -> {
            var catchUp = environment.catchUp().current();
            var parts = new ArrayList<>(state.health().faults());
            parts.add(catchUp == null ? activity.get() : catchUp.description());
            parts.remove("");
            return String.join(", and ", parts);
        };
    }

    public MemberReport report() {
        var config = state.config();
        var memory = state.machine().memory();
        var health = state.health().current();
        var clusterHistory = history.get();
        var report = state.health().logStatus().addTo(MemberReport.newBuilder());
        var clusterCa = peerClient.clusterCa();
        if (clusterCa.isPresent()) {
            report.setClusterCa(clusterCa.get());
        }
        if (FeatureGate.FAST_FAILOVER.isEnabled(config.settings())) {
            report.setLeaderPriority(Math.toIntExact(config.settings().get(MemberSetting.LEADER_PRIORITY)));
        }
        long commitIndex =
                Math.max(state.status().commit(), state.machine().backend().consistentIndex());
        // The backend may know of a commit that raft does not, and a recovery then keeps more.
        if (state.recoverableIndex() >= commitIndex) {
            report.setLastIndex(state.recoverableIndex()).setLastTerm(state.recoverableTerm());
        }
        return report.setState(MemberReport.State.RUNNING)
                .setID(state.memberId())
                .setName(config.name())
                .setProgram(MemberStatus.Program.CETERA)
                .setCommit(COMMIT)
                .setAutopilot(config.settings().get(MemberSetting.AUTOPILOT))
                .setLeader(state.status().leader())
                .setAppliedIndex(state.appliedIndex())
                .setCommitIndex(commitIndex)
                .setClientCertificates(peerClient.clientCertificates())
                .setDiverged(state.divergence() != null)
                .setBackendBytes(state.machine().backend().size())
                .setQuotaBytes(config.effectiveQuotaBytes())
                .setOutOfMemory(memory.usedBytes() > memory.limitBytes())
                .setActivity(activity.get())
                .setStarting(!isPublished.getAsBoolean())
                .setStalled(isBehind.getAsBoolean() || health.hasStalledDisk())
                .addAllFaults(state.health().faults())
                .addAllSplitIDs(state.health().splitPeers())
                .addAllStalledIDs(health.stalledMembers())
                .addAllUnreliableIDs(health.unreliableMembers())
                .addAllCutLinkIDs(health.cutLinks())
                .addAllSuccessorIDs(health.successors())
                .putAllPriorityObstacles(health.priorityObstacles())
                .setClusterID(state.clusterId())
                .addAllHistory(clusterHistory.members())
                .addAllTokenHashes(clusterHistory.tokenHashes())
                .build();
    }

    /// Returns the cluster status of a member that has no candidates.
    public CompletableFuture<ClusterStatusResponse> status() {
        return observe(List.of()).thenApply(StatusResponses::of);
    }

    /// Dials this member at its listed peer URLs, and reports the result with its settings. The future never fails.
    public CompletableFuture<ClusterStatusResponse> selfCheck() {
        var config = state.config();
        var probes = state.membership().members().stream()
                .filter(member -> member.id() == state.memberId())
                .flatMap(self -> self.peerUrls().stream())
                .map(url -> peerClient
                        .report(url)
                        .handle((report, error) ->
                                error == null && report.getID() == state.memberId() ? List.<String>of() : List.of(url)))
                .toList();
        return CompletableFutures.all(probes).thenApply(unserved -> {
            var check = SelfCheck.newBuilder()
                    .addAllAdvertisedPeerURLs(config.peerUrls())
                    .setForceNewCluster(config.clustering().restart() == Clustering.Restart.ALONE);
            RetentionCheck.misreadDuration(config.settings()).ifPresent(check::setMisreadRetention);
            unserved.forEach(check::addAllUnservedPeerURLs);
            return ClusterStatusResponse.newBuilder()
                    .setObserverID(state.memberId())
                    .setSelfCheck(check)
                    .build();
        });
    }

    /// Queries the connected members and the candidates. The future never fails.
    CompletableFuture<Observation> observe(List<Candidate> candidates) {
        long commitIndex = state.status().commit();
        var membership = state.membership();
        var members = membership.members().stream()
                .map(member -> observe(member, commitIndex))
                .toList();
        var confirmations = candidates.stream().map(this::confirmCandidate).toList();
        return CompletableFutures.all(members)
                .thenCombine(
                        CompletableFutures.all(confirmations),
                        (observed, confirmedCandidates) -> new Observation(
                                state.memberId(),
                                state.status().leader(),
                                withStalls(withNames(observed)),
                                membership.removed(),
                                learnerLimit(),
                                confirmedCandidates,
                                state.machine().alarms().list()));
    }

    /// Marks the members that another reports as stalled. etcd does not report that itself.
    private static List<ObservedMember> withStalls(List<ObservedMember> observed) {
        var stalled = ObservedMember.stalledIds(observed);
        return observed.stream()
                .map(member -> stalled.contains(member.id()) ? member.asStalled() : member)
                .toList();
    }

    /// Restores the names under which members were added, from the history of any member. Snapshots contain only
    /// the names that are published.
    private static List<ObservedMember> withNames(List<ObservedMember> observed) {
        var names = new HashMap<Long, String>();
        observed.stream()
                .flatMap(member -> Stream.ofNullable(member.report()))
                .flatMap(report -> report.getHistoryList().stream())
                .filter(knownMember -> !knownMember.getName().isEmpty())
                .forEach(knownMember -> names.putIfAbsent(knownMember.getID(), knownMember.getName()));
        return observed.stream()
                .map(member -> member.withNameIfMissing(names.getOrDefault(member.id(), "")))
                .toList();
    }

    private CompletableFuture<ObservedMember> observe(Member member, long commitIndex) {
        CompletableFuture<MemberReport> response;
        if (member.id() == state.memberId()) {
            response = CompletableFuture.completedFuture(report());
        } else if (transport.activeSince(member.id()).isPresent()) {
            response = peerClient.report(member);
        } else {
            return CompletableFuture.completedFuture(new ObservedMember(member, null, -1));
        }
        return response.handle((report, error) -> {
            if (error != null || report.getState() != MemberReport.State.RUNNING || report.getID() != member.id()) {
                return new ObservedMember(member, null, -1);
            }
            boolean isEtcd = report.getName().isEmpty();
            if (isEtcd && state.divergence() != null) {
                etcdMembers.add(member.id());
            }
            boolean hasEtcdData = isEtcd || etcdMembers.contains(member.id());
            if (hasNoLeader(report) && state.status().leader() != 0) {
                return new ObservedMember(member, report, -1, true, hasEtcdData);
            }
            boolean isLagKnown = report.getAppliedIndex() > 0 || !isEtcd;
            return new ObservedMember(
                    member,
                    report,
                    isLagKnown ? Math.max(0, commitIndex - report.getAppliedIndex()) : -1,
                    false,
                    hasEtcdData);
        });
    }

    /// The report of etcd has no name and no leader.
    private static boolean hasNoLeader(MemberReport report) {
        return report.getName().isEmpty() ? report.getEtcdWithoutLeader() : report.getLeader() == 0;
    }

    private CompletableFuture<Candidate> confirmCandidate(Candidate candidate) {
        return peerClient
                .report(candidate.peerUrls().getFirst())
                .handle((report, error) ->
                        error == null && report.getID() == candidate.id() ? candidate.asConfirmed() : candidate);
    }

    private long learnerLimit() {
        var version = state.usableVersion();
        if (!Feature.LEARNERS.in(version)) {
            return 0;
        }
        return Feature.CONFIGURABLE_LEARNER_LIMIT.in(version)
                ? Math.max(0, state.config().settings().get(MemberSetting.MAX_LEARNERS))
                : 1;
    }
}
