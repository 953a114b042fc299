package dev.cetera.lab.sim.invariant;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.check.Availability;
import dev.cetera.lab.check.BackendInvariants;
import dev.cetera.lab.check.Checks;
import dev.cetera.lab.check.ReplicaConsistency;
import dev.cetera.lab.check.TimeTolerance;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.sim.client.SimEndpoints;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.IndexChecks;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.host.StateChecks;
import dev.cetera.lab.sim.reference.ListResponseChecker;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.lab.sim.reference.ResponseChecks;
import dev.cetera.lab.workload.Workload;
import dev.cetera.node.Callback;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The checks that run after faults stop: the cluster recovers by itself within a bounded time, every later request
/// gets a response, all members have the same state and have released what finished work held, and the history
/// satisfies all guarantees. Confined to the simulation thread.
public final class FinalChecks {
    private static final long RECOVERY_TIMEOUT = 60 * EventQueue.SECOND;

    /// How long a follower keeps its WAL after its own start or a peer's.
    private static final long WAL_RETAINED = 60 * EventQueue.SECOND;

    private static final long POLL_INTERVAL = 200 * EventQueue.MILLISECOND;

    /// The tolerated clock drift, twice the simulated maximum.
    private static final double MAX_CLOCK_DRIFT = 0.01;

    /// How long a lease may outlive its deadline, unless many expire at once.
    private static final long MAX_EXPIRY_DELAY = 5 * EventQueue.SECOND;

    /// The time after an interruption by which all members have noticed it.
    private static final long SETTLE_TIME = 2 * EventQueue.SECOND;

    /// A condition to wait for.
    @FunctionalInterface
    public interface Condition {
        /// Returns why the condition does not hold yet, or null if it does.
        @Nullable
        String unmetReason() throws IOException;
    }

    private final Version release;
    private final ReferenceLog referenceLog;
    private final StateChecks stateChecks;
    private final EventQueue eventQueue;
    private final Workload workload;
    private final SimEndpoints simEndpoints;
    private final List<Host> hosts;
    private final SimLimits simLimits;
    private final QuotaTracker quotaTracker;
    private final Backups backups;
    private final LeakChecks leakChecks;

    /// The time since which the leader has been stable and able to expire leases, and all members have served.
    private long stableSince;

    /// The time at which the clients stopped.
    private long stableUntil;

    /// Whether clients have received all responses and no lease is left.
    private boolean quiescent;

    private int undecidedHistories;
    private long watchEvents;
    private int watchStreams;
    private int faultFreeCalls;

    public FinalChecks(
            ReferenceLog referenceLog,
            StateChecks stateChecks,
            EventQueue eventQueue,
            Workload workload,
            SimEndpoints simEndpoints,
            List<Host> hosts,
            SimLimits simLimits,
            Version release) {
        this.release = release;
        this.referenceLog = referenceLog;
        this.stateChecks = stateChecks;
        this.eventQueue = eventQueue;
        this.workload = workload;
        this.simEndpoints = simEndpoints;
        this.hosts = hosts;
        this.simLimits = simLimits;
        this.quotaTracker = new QuotaTracker(simLimits.quotaBytes());
        this.leakChecks = new LeakChecks(referenceLog, simEndpoints, simLimits);
        this.backups = new Backups(referenceLog, eventQueue);
    }

    public List<Host> members() {
        return hosts.stream()
                .filter(host -> host.isUp()
                        && referenceLog.members().contains(host.state().memberId()))
                .toList();
    }

    public void addCountsTo(Report.Counts counts) {
        counts.add("watches", "events", watchEvents)
                .add("watches", "streams", watchStreams)
                .add("checks", "histories", 1)
                .add("checks", "undecided", undecidedHistories)
                .add("checks", "calm calls", faultFreeCalls)
                .add("checks", "saved snapshots", backups.count());
    }

    /// Records that a member became leader, began serving or installed a snapshot. Earlier requests may never get a
    /// response, and leases may have been reset to their full TTL.
    public void onDisruption() {
        if (!quiescent) {
            stableSince = eventQueue.now();
        }
    }

    /// Checks a member after one of its steps.
    public void inspect(Host host) {
        quotaTracker.inspect(host);
    }

    /// Runs until the cluster has recovered, the clients have stopped, and their calls and leases have ended.
    ///
    /// @param faultFreeNanos how long the clients continue after recovery
    public void runUntilQuiescent(long faultFreeNanos) throws Exception {
        eventQueue.runUntil(eventQueue.now() + 2 * EventQueue.SECOND);
        await(this::describeInstability);
        checkLiveness();
        workload.disableDisruptions();
        stableSince = eventQueue.now();
        eventQueue.runUntil(stableSince + faultFreeNanos);
        stableUntil = eventQueue.now();
        workload.stop();
        // Leases that are no longer renewed must expire, regardless of the permissions on their keys.
        await(this::remainingLeases);
        workload.stopAndDisableAuth();
        await(() -> workload.isIdle() ? null : "there are calls without an outcome");
        await(this::remainingLeases); // leases granted by late calls
        await(this::describeInstability);
        for (var host : members()) {
            await(() -> leakChecks.retainedGarbage(host));
        }
        awaitWatches();
        quiescent = true;
    }

    public @Nullable String remainingLeases() {
        var leases = referenceLog.model().leases();
        return leases.isEmpty() ? null : "leases never expire: " + leases.keySet();
    }

    private void awaitWatches() throws Exception {
        long revision = referenceLog.model().revision();
        workload.observeRevision(revision);
        await(() -> workload.isSettled() ? null : "there are watches that have not seen revision " + revision);
    }

    public void await(Condition condition) throws Exception {
        await(condition, RECOVERY_TIMEOUT);
    }

    private void await(Condition condition, long timeout) throws Exception {
        long deadline = eventQueue.now() + timeout;
        String reason = condition.unmetReason();
        while (reason != null && eventQueue.now() < deadline) {
            eventQueue.runUntil(eventQueue.now() + POLL_INTERVAL);
            reason = condition.unmetReason();
        }
        if (reason != null) {
            throw ReferenceLog.violation("timeout after the faults ended: " + reason);
        }
    }

    public @Nullable String describeInstability() {
        if (!referenceLog.corruptMembers().isEmpty()) {
            return referenceLog.corruptMembers() + " still have a CORRUPT alarm";
        }
        if (!referenceLog.learners().isEmpty()) {
            return "the learners " + referenceLog.learners() + " are not promoted";
        }
        var running = members();
        if (running.size() != referenceLog.members().size()) {
            return running + " are the only running members";
        }
        var leaders = running.stream().filter(Host::isLeader).toList();
        if (leaders.size() != 1) {
            return "expected one leader, found " + leaders;
        }
        for (var host : running) {
            var engine = host.engine();
            if (engine.state().appliedIndex() != engine.state().status().commit()) {
                return host + " has applied " + engine.state().appliedIndex() + ": "
                        + engine.state().status();
            }
            if (engine.state().status().leader() != leaders.getFirst().state().memberId()) {
                return host + " follows " + engine.state().status().leader();
            }
            if (host.services() == null) {
                return host + " does not serve";
            }
            var version = expectedVersion();
            if (!host.node().clusterVersion().equals(version.text())) {
                return host + " reports " + host.node().clusterVersion() + " as the cluster version";
            }
            if (!host.node().release().withoutPatch().equals(version)
                    || host.node().isDowngrading()) {
                return host + " presents " + host.node().release() + "; downgrading: "
                        + host.node().isDowngrading();
            }
            var autoUpgradeRelease = host.node().autoUpgradeRelease();
            if (!host.node()
                    .reportedRelease()
                    .equals(VersionPolicy.max(autoUpgradeRelease, host.node().release()))) {
                return host + " still reports " + host.node().reportedRelease();
            }
        }
        var commonVersion = VersionPolicy.commonVersion(
                running.stream().map(host -> host.node().reportedRelease()).toList());
        return commonVersion.equals(expectedVersion()) ? null : "the cluster version does not rise to " + commonVersion;
    }

    private Version expectedVersion() {
        var requested =
                referenceLog.releaseChanges() > 0 ? referenceLog.clusterVersion() : referenceLog.downgradeTarget();
        return Objects.requireNonNullElse(requested, release.withoutPatch());
    }

    private @Nullable String laggingMember() {
        for (var host : members()) {
            var engine = host.engine();
            if (engine.state().appliedIndex() != referenceLog.lastIndex()
                    || engine.state().status().lastIndex() != referenceLog.lastIndex()) {
                return host + " has applied " + engine.state().appliedIndex() + " of " + referenceLog.lastIndex() + ": "
                        + engine.state().status();
            }
        }
        return describeInstability();
    }

    // Liveness

    /// Checks that a proposal and a read succeed through every member. A member whose removal was in flight may
    /// leave meanwhile.
    private void checkLiveness() throws Exception {
        var targets = members();
        var proposedVia = new HashSet<Host>();
        var readVia = new HashSet<Host>();
        for (var host : targets) {
            callUntilOk(host, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance(), proposedVia);
            readUntilOk(host, readVia);
        }
        await(() -> {
            var currentMembers = members();
            return targets.stream()
                            .allMatch(host -> !currentMembers.contains(host)
                                    || (proposedVia.contains(host) && readVia.contains(host)))
                    ? null
                    : "requests succeed through " + proposedVia + " and " + readVia + " only";
        });
    }

    /// Waits until a proposal through this member is committed.
    public void awaitProposal(Host host) throws Exception {
        var proposedVia = new HashSet<Host>();
        callUntilOk(host, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance(), proposedVia);
        await(() -> proposedVia.isEmpty() ? "no proposal commits through " + host : null);
    }

    /// Waits until a linearizable read succeeds on every member.
    public void awaitReadOnAllMembers() throws Exception {
        var targets = members();
        var readVia = new LinkedHashSet<Host>();
        targets.forEach(host -> readUntilOk(host, readVia));
        await(() -> readVia.containsAll(targets) ? null : "idle cluster serves reads only at " + readVia);
    }

    private void readUntilOk(Host host, Set<Host> succeeded) {
        var range = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("probe"))
                .build();
        callUntilOk(host, KVGrpc.getRangeMethod(), range, succeeded);
    }

    /// Retries a request until it succeeds.
    private <Q, A> void callUntilOk(Host host, MethodDescriptor<Q, A> method, Q request, Set<Host> succeeded) {
        var call = simEndpoints.asRoot(host).newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (status.isOk()) {
                            succeeded.add(host);
                        } else {
                            eventQueue.schedule(POLL_INTERVAL, () -> callUntilOk(host, method, request, succeeded));
                        }
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
    }

    // History and state

    /// Checks the final state and the history against all guarantees.
    public void checkAll() throws Exception {
        awaitWatches();
        await(this::laggingMember);
        var digests = new ArrayList<ReplicaConsistency.Digest>();
        for (var host : members()) {
            stateChecks.checkAll(host, referenceLog.lastIndex());
            var backend = host.engine().machine().backend();
            backend.commit();
            var fault = BackendInvariants.findViolation(backend, host.state().membership());
            ReferenceLog.check(fault.isEmpty(), () -> host + " has an invalid backend: " + fault.orElse(""));
            digests.add(ReplicaConsistency.of(host.name, backend));
            checkMemberList(host);
        }
        var difference = ReplicaConsistency.difference(digests);
        ReferenceLog.check(difference.isEmpty(), () -> "members differ: " + difference);
        for (var host : members()) {
            await(() -> leakChecks.leakedResources(host));
            await(() -> LeakChecks.oldSegments(host), WAL_RETAINED + RECOVERY_TIMEOUT);
            await(() ->
                    host.indexChecks().describeLeak(host.disk(), host.engine().machine()));
            IndexChecks.verify(host.engine().machine());
        }
        awaitWatches(); // a client may only now notice a broken stream and reconnect
        var history = workload.history(true, hosts.size());
        for (var watch : history.watches()) {
            watchStreams += watch.streams().size();
            for (var watchStream : watch.streams()) {
                watchEvents += countEvents(watchStream);
                checkSizes(watchStream);
            }
        }
        new ResponseChecks(referenceLog).checkResponses(history);
        backups.check(history);
        ListResponseChecker.check(history, referenceLog);
        quotaTracker.check(history, stableSince + SETTLE_TIME, referenceLog.ranOutOfSpace());
        var linearization =
                Checks.check(history, TimeTolerance.stableSince(stableSince, MAX_CLOCK_DRIFT, maxExpiryDelay()));
        if (!linearization.isDecided()) {
            undecidedHistories++;
        }
        var names = members().stream().map(Host::toString).collect(Collectors.toSet());
        faultFreeCalls = Availability.check(history, stableSince + SETTLE_TIME, stableUntil, names);
    }

    /// Checks that the leader detects differing hashes, if the periodic corruption check is enabled. Must run last,
    /// because members keep reporting wrong hashes afterwards.
    public void checkCorruptionIsDetected() throws Exception {
        var suspects = members();
        // There is no hash if the store is compacted up to its current revision.
        boolean isComparable = referenceLog.model().compactRevision()
                        < referenceLog.model().revision()
                && !referenceLog.authState().enabled()
                && (referenceLog.model().hash() != null || !Feature.EMPTY_STORE_HASH_SKIPPED.in(expectedVersion()));
        if (simLimits.corruptionCheckNanos() == 0 || suspects.size() < 2 || !isComparable) {
            return;
        }
        int alarmsBefore = referenceLog.corruptAlarmCount();
        referenceLog.expectCorruptAlarm(0); // the compaction check raises the alarm for ID 0 if no hash has a majority
        for (var host : suspects) {
            referenceLog.expectCorruptAlarm(host.memberId());
            host.reportWrongHashes();
        }
        await(() ->
                referenceLog.corruptAlarmCount() > alarmsBefore ? null : "the leader does not detect different keys");
    }

    /// Checks the member list, through which clients and new members find the cluster. Attributes published before
    /// a restart may have been committed last.
    private void checkMemberList(Host host) {
        ReferenceLog.check(
                referenceLog.wasPublished(host.name, List.of(host.clientUrl())),
                () -> host + " serves clients at " + host.clientUrl() + ", and has not published it");
        host.node().memberList(new Callback<>() {
            @Override
            public void onSuccess(MemberListResponse response) {
                for (var member : response.getMembersList()) {
                    ReferenceLog.check(
                            referenceLog.wasPublished(member.getName(), member.getClientURLsList())
                                    && referenceLog.peerUrls().contains(List.copyOf(member.getPeerURLsList())),
                            () -> host + " says that " + member.getName() + " is reached at "
                                    + member.getClientURLsList() + " and " + member.getPeerURLsList());
                }
            }

            @Override
            public void onError(Refusal error) {
                throw ReferenceLog.violation(host + " fails MemberList: " + error.text());
            }
        });
    }

    /// Returns the allowed expiry delay, given that a new leader limits the rate of lease expiries.
    private long maxExpiryDelay() {
        var limits = simLimits.nodeLimits().state().leases();
        int maxLeases = referenceLog.maxLeases();
        return maxLeases < limits.spreadThreshold()
                ? MAX_EXPIRY_DELAY
                : MAX_EXPIRY_DELAY + maxLeases * EventQueue.SECOND / limits.maxExpiriesPerSecond();
    }

    /// Checks that responses to a watch with `fragment` set stay within the size limit, unless they hold a single
    /// event.
    private void checkSizes(Watch.WatchStream watchStream) {
        if (!watchStream.request().getFragment()) {
            return;
        }
        for (var timedResponse : watchStream.responses()) {
            var response = timedResponse.response();
            ReferenceLog.check(
                    response.getEventsCount() < 2
                            || response.getSerializedSize()
                                    <= simLimits.watchLimits().responseBytes(),
                    () -> watchStream.member() + " sends " + response.getSerializedSize()
                            + " bytes in one response, above the limit of "
                            + simLimits.watchLimits().responseBytes());
        }
    }

    private static long countEvents(Watch.WatchStream watchStream) {
        return watchStream.responses().stream()
                .mapToLong(timedResponse -> timedResponse.response().getEventsCount())
                .sum();
    }

    /// Called when a watch progress request got no response. This is allowed only for a removed member, which
    /// receives no updates until it learns of its removal.
    public void onProgressTimeout(String member) {
        ReferenceLog.check(
                members().stream().noneMatch(host -> host.name.equals(member)),
                () -> member + " ignores watch progress requests");
    }

    /// Checks a snapshot that a client has saved.
    public void checkSnapshot(String member, ByteString contents) {
        backups.inspect(member, contents);
    }
}
