package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.config.MemberSetting;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.engine.Engine;
import dev.cetera.version.Feature;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Reports this member's state to its peers, and collects theirs. It also works without `--autopilot`, for the cluster
/// status. Thread-safe: stateless.
public final class Observer {
    private final Engine engine;
    private final Supplier<String> activity;
    private final Supplier<ClusterHistory> history;

    /// Creates the observer of a member without `--autopilot`.
    public Observer(Engine engine) {
        this(engine, () -> "", () -> new ClusterHistory(0, List.of(), ClusterHistory.explicitToken(engine.config())));
    }

    /// Creates an observer.
    ///
    /// @param activity supplies [MemberReport#getActivity]
    Observer(Engine engine, Supplier<String> activity, Supplier<ClusterHistory> history) {
        this.engine = engine;
        this.history = history;
        this.activity = () -> {
            var catchUp = engine.catchUp().current();
            return catchUp == null ? activity.get() : catchUp.description();
        };
    }

    public MemberReport report() {
        var config = engine.config();
        var memory = engine.machine().memory();
        var known = history.get();
        var report = MemberReport.newBuilder();
        var clusterCa = engine.peers().clusterCa();
        if (clusterCa.isPresent()) {
            report.setClusterCa(clusterCa.get());
        }
        return report.setState(MemberReport.State.RUNNING)
                .setID(engine.memberId())
                .setName(config.name())
                .setAutopilot(config.settings().get(MemberSetting.AUTOPILOT))
                .setLeader(engine.status().leader())
                .setAppliedIndex(engine.appliedIndex())
                .setDiverged(engine.divergence() != null)
                .setBackendBytes(engine.machine().backend().size())
                .setQuotaBytes(config.effectiveQuotaBytes())
                .setOutOfMemory(memory.usedBytes() > memory.limitBytes())
                .setActivity(activity.get())
                .setStarting(!engine.isPublished())
                .setStalled(engine.isBehind())
                .setClusterID(engine.clusterId())
                .addAllHistory(known.members())
                .addAllTokenHashes(known.tokenHashes())
                .build();
    }

    /// Returns the cluster status of a member that has no candidates.
    public CompletableFuture<ClusterStatusResponse> status() {
        return observe(List.of()).thenApply(StatusResponses::of);
    }

    /// Queries the connected members and the candidates. The future never fails.
    CompletableFuture<Observation> observe(List<Candidate> candidates) {
        long commit = engine.status().commit();
        var membership = engine.membership();
        var members = membership.members().stream()
                .map(member -> observe(member, commit))
                .toList();
        var confirmed = candidates.stream().map(this::confirm).toList();
        return CompletableFutures.all(members)
                .thenCombine(
                        CompletableFutures.all(confirmed),
                        (observed, waiting) -> new Observation(
                                engine.memberId(),
                                engine.status().leader(),
                                withNames(observed),
                                membership.removed(),
                                learnerLimit(),
                                waiting,
                                engine.machine().alarms().list()));
    }

    /// Restores the names under which members were added, from the history of any member. Snapshots contain only the
    /// names that are published.
    private static List<ObservedMember> withNames(List<ObservedMember> observed) {
        var names = new HashMap<Long, String>();
        observed.stream()
                .flatMap(each -> Stream.ofNullable(each.report()))
                .flatMap(report -> report.getHistoryList().stream())
                .filter(known -> !known.getName().isEmpty())
                .forEach(known -> names.putIfAbsent(known.getID(), known.getName()));
        return observed.stream()
                .map(each -> each.withNameIfMissing(names.getOrDefault(each.id(), "")))
                .toList();
    }

    private CompletableFuture<ObservedMember> observe(Member member, long commit) {
        CompletableFuture<MemberReport> response;
        if (member.id() == engine.memberId()) {
            response = CompletableFuture.completedFuture(report());
        } else if (engine.link().activeSince(member.id()).isPresent()) {
            response = engine.peers().report(member);
        } else {
            return CompletableFuture.completedFuture(new ObservedMember(member, null, -1));
        }
        return response.handle((report, failed) -> {
            if (failed != null || report.getState() != MemberReport.State.RUNNING || report.getID() != member.id()) {
                return new ObservedMember(member, null, -1);
            }
            if (lacksLeader(report) && engine.status().leader() != 0) {
                return new ObservedMember(member, report, -1, true);
            }
            boolean known = report.getAppliedIndex() > 0 || !report.getName().isEmpty();
            return new ObservedMember(member, report, known ? Math.max(0, commit - report.getAppliedIndex()) : -1);
        });
    }

    /// The report of etcd has no name and no leader.
    private static boolean lacksLeader(MemberReport report) {
        return report.getName().isEmpty() ? report.getEtcdWithoutLeader() : report.getLeader() == 0;
    }

    private CompletableFuture<Candidate> confirm(Candidate candidate) {
        return engine.peers()
                .report(candidate.peerUrls().getFirst())
                .handle((report, failed) -> failed == null && report.getID() == candidate.id()
                        ? candidate.withResponse(namesThisCluster(report))
                        : candidate);
    }

    /// Returns false if a waiting member would bootstrap a cluster of members that this one has never had.
    private boolean namesThisCluster(MemberReport report) {
        return report.getInitialCluster().isEmpty()
                || history.get().overlaps(ClusterHistory.ofInitialCluster(report.getInitialCluster()));
    }

    private long learnerLimit() {
        var version = engine.usableVersion();
        if (!Feature.LEARNERS.in(version)) {
            return 0;
        }
        return Feature.CONFIGURABLE_LEARNER_LIMIT.in(version)
                ? Math.max(0, engine.config().settings().get(MemberSetting.MAX_LEARNERS))
                : 1;
    }
}
