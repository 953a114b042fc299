package dev.cetera.lab.sim;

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
final class FinalChecks {
    private static final long HEALS_WITHIN = 60 * EventQueue.SECOND;

    /// How long a follower keeps its WAL after its own start or a peer's.
    private static final long WAL_RETAINED = 60 * EventQueue.SECOND;

    private static final long STEP = 200 * EventQueue.MILLISECOND;

    /// The tolerated clock drift, twice the simulated maximum.
    private static final double CLOCK_RATE = 0.01;

    /// How long a lease may outlive its deadline, unless many expire at once.
    private static final long OVERDUE = 5 * EventQueue.SECOND;

    /// The time after an interruption by which all members have noticed it.
    private static final long UNTIL_CALM = 2 * EventQueue.SECOND;

    /// A condition to wait for.
    @FunctionalInterface
    interface Wait {
        /// Returns why the condition does not hold yet, or null if it does.
        @Nullable
        String why() throws IOException;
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
    private long calmSince;

    /// The time at which the clients stopped.
    private long calmUntil;

    /// Whether clients have received all responses and no lease is left.
    private boolean atRest;

    private int undecided;
    private long watchEvents;
    private int watchStreams;
    private int calmCalls;

    FinalChecks(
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

    List<Host> members() {
        return hosts.stream()
                .filter(host -> host.isUp()
                        && referenceLog.members().contains(host.state().memberId()))
                .toList();
    }

    void count(Report.Counts counts) {
        counts.add("watches", "events", watchEvents)
                .add("watches", "streams", watchStreams)
                .add("checks", "histories", 1)
                .add("checks", "undecided", undecided)
                .add("checks", "calm calls", calmCalls)
                .add("checks", "saved snapshots", backups.count());
    }

    /// Records that a member became leader, began serving or installed a snapshot. Earlier requests may never get a
    /// response, and leases may have been reset to their full TTL.
    void interrupted() {
        if (!atRest) {
            calmSince = eventQueue.now();
        }
    }

    /// Checks a member after one of its steps.
    void inspect(Host host) {
        quotaTracker.inspect(host);
    }

    /// Runs until the cluster has recovered, the clients have stopped, and their calls and leases have ended.
    ///
    /// @param calmNanos how long the clients continue after recovery
    void pass(long calmNanos) throws Exception {
        eventQueue.runUntil(eventQueue.now() + 2 * EventQueue.SECOND);
        await(this::unsettled);
        probe();
        workload.goOnInPeace();
        calmSince = eventQueue.now();
        eventQueue.runUntil(calmSince + calmNanos);
        calmUntil = eventQueue.now();
        workload.stop();
        // Leases that are no longer renewed must expire, regardless of the permissions on their keys.
        await(this::livingLeases);
        workload.end();
        await(() -> workload.isIdle() ? null : "there are calls without an outcome");
        await(this::livingLeases); // leases granted by late calls
        await(this::unsettled);
        for (var host : members()) {
            await(() -> leakChecks.retainedGarbage(host));
        }
        awaitWatches();
        atRest = true;
    }

    @Nullable
    String livingLeases() {
        var leases = referenceLog.model().leases();
        return leases.isEmpty() ? null : "leases never expire: " + leases.keySet();
    }

    private void awaitWatches() throws Exception {
        long revision = referenceLog.model().revision();
        workload.reached(revision);
        await(() -> workload.isSettled() ? null : "there are watches that have not seen revision " + revision);
    }

    void await(Wait wait) throws Exception {
        await(wait, HEALS_WITHIN);
    }

    private void await(Wait wait, long timeout) throws Exception {
        long end = eventQueue.now() + timeout;
        String why = wait.why();
        while (why != null && eventQueue.now() < end) {
            eventQueue.runUntil(eventQueue.now() + STEP);
            why = wait.why();
        }
        if (why != null) {
            throw ReferenceLog.broken("timeout after the faults ended: " + why);
        }
    }

    @Nullable
    String unsettled() {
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
        var leaders = running.stream().filter(Host::leads).toList();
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
            if (!host.desk().clusterVersion().equals(version.text())) {
                return host + " reports " + host.desk().clusterVersion() + " as the cluster version";
            }
            if (!host.desk().release().withoutPatch().equals(version)
                    || host.desk().isDowngrading()) {
                return host + " presents " + host.desk().release() + "; downgrading: "
                        + host.desk().isDowngrading();
            }
            var automatic = host.desk().autoUpgradeRelease();
            if (!host.desk()
                    .reportedRelease()
                    .equals(VersionPolicy.later(automatic, host.desk().release()))) {
                return host + " still reports " + host.desk().reportedRelease();
            }
        }
        var common = VersionPolicy.commonVersion(
                running.stream().map(host -> host.desk().reportedRelease()).toList());
        return common.equals(expectedVersion()) ? null : "the cluster version does not rise to " + common;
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
        return unsettled();
    }

    // Liveness

    /// Checks that a proposal and a read succeed through every member. A member whose removal was in flight may
    /// leave meanwhile.
    private void probe() throws Exception {
        var wanted = members();
        var agreed = new HashSet<Host>();
        var read = new HashSet<Host>();
        for (var host : wanted) {
            callUntilOk(host, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance(), agreed);
            readUntilOk(host, read);
        }
        await(() -> {
            var still = members();
            return wanted.stream()
                            .allMatch(host -> !still.contains(host) || (agreed.contains(host) && read.contains(host)))
                    ? null
                    : "requests succeed through " + agreed + " and " + read + " only";
        });
    }

    /// Waits until a proposal through this member is committed.
    void agree(Host through) throws Exception {
        var agreed = new HashSet<Host>();
        callUntilOk(through, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance(), agreed);
        await(() -> agreed.isEmpty() ? "no proposal commits through " + through : null);
    }

    /// Waits until a linearizable read succeeds on every member.
    void readEverywhere() throws Exception {
        var wanted = members();
        var read = new LinkedHashSet<Host>();
        wanted.forEach(host -> readUntilOk(host, read));
        await(() -> read.containsAll(wanted) ? null : "idle cluster serves reads only at " + read);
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
                            eventQueue.in(STEP, () -> callUntilOk(host, method, request, succeeded));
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
    void checkAll() throws Exception {
        awaitWatches();
        await(this::laggingMember);
        var digests = new ArrayList<ReplicaConsistency.Digest>();
        for (var host : members()) {
            stateChecks.checkAll(host, referenceLog.lastIndex());
            var backend = host.engine().machine().backend();
            backend.commit();
            var fault = BackendInvariants.fault(backend, host.state().membership());
            ReferenceLog.check(fault.isEmpty(), () -> host + " has an invalid backend: " + fault.orElse(""));
            digests.add(ReplicaConsistency.of(host.name, backend));
            checkMemberList(host);
        }
        var difference = ReplicaConsistency.difference(digests);
        ReferenceLog.check(difference.isEmpty(), () -> "members differ: " + difference);
        for (var host : members()) {
            await(() -> leakChecks.leakedResources(host));
            await(() -> LeakChecks.oldSegments(host), WAL_RETAINED + HEALS_WITHIN);
            await(() -> host.indexChecks().leak(host.disk(), host.engine().machine()));
            IndexChecks.verify(host.engine().machine());
        }
        awaitWatches(); // a client may only now notice a broken stream and reconnect
        var history = workload.history(true, hosts.size());
        for (var watch : history.watches()) {
            watchStreams += watch.legs().size();
            for (var watchStream : watch.legs()) {
                watchEvents += events(watchStream);
                checkSizes(watchStream);
            }
        }
        new ResponseChecks(referenceLog).checkResponses(history);
        backups.check(history);
        ListResponseChecker.check(history, referenceLog);
        quotaTracker.check(history, calmSince + UNTIL_CALM, referenceLog.ranOutOfSpace());
        var linearization = Checks.check(history, TimeTolerance.calmSince(calmSince, CLOCK_RATE, overdue()));
        if (!linearization.isDecided()) {
            undecided++;
        }
        var names = members().stream().map(Host::toString).collect(Collectors.toSet());
        calmCalls = Availability.check(history, calmSince + UNTIL_CALM, calmUntil, names);
    }

    /// Checks that the leader detects differing hashes, if the periodic corruption check is enabled. Must run last,
    /// because members keep reporting wrong hashes afterwards.
    void checkCorruptionIsDetected() throws Exception {
        var suspects = members();
        // There is no hash if the store is compacted up to its current revision.
        boolean isComparable = referenceLog.model().compacted()
                        < referenceLog.model().revision()
                && !referenceLog.access().enabled()
                && (referenceLog.model().hash() != null || !Feature.EMPTY_STORE_HASH_SKIPPED.in(expectedVersion()));
        if (simLimits.checkNanos() == 0 || suspects.size() < 2 || !isComparable) {
            return;
        }
        int before = referenceLog.corruptAlarmCount();
        referenceLog.expectCorruptAlarm(0); // the compaction check raises the alarm for ID 0 if no hash has a majority
        for (var host : suspects) {
            referenceLog.expectCorruptAlarm(host.memberId());
            host.reportWrongHashes();
        }
        await(() -> referenceLog.corruptAlarmCount() > before ? null : "the leader does not detect different keys");
    }

    /// Checks the member list, through which clients and new members find the cluster. Attributes published before
    /// a restart may have been committed last.
    private void checkMemberList(Host host) {
        ReferenceLog.check(
                referenceLog.wasPublished(host.name, List.of(host.clientUrl())),
                () -> host + " serves clients at " + host.clientUrl() + ", and has not published it");
        host.desk().memberList(new Callback<>() {
            @Override
            public void done(MemberListResponse response) {
                for (var member : response.getMembersList()) {
                    ReferenceLog.check(
                            referenceLog.wasPublished(member.getName(), member.getClientURLsList())
                                    && referenceLog.peerUrls().contains(List.copyOf(member.getPeerURLsList())),
                            () -> host + " says that " + member.getName() + " is reached at "
                                    + member.getClientURLsList() + " and " + member.getPeerURLsList());
                }
            }

            @Override
            public void refused(Refusal why) {
                throw ReferenceLog.broken(host + " fails MemberList: " + why.text());
            }
        });
    }

    /// Returns the allowed expiry delay, given that a new leader limits the rate of lease expiries.
    private long overdue() {
        var limits = simLimits.sizes().state().leases();
        int max = referenceLog.mostLeases();
        return max < limits.spreadFrom() ? OVERDUE : OVERDUE + max * EventQueue.SECOND / limits.endingPerSecond();
    }

    /// Checks that responses to a watch with `fragment` set stay within the size limit, unless they hold a single
    /// event.
    private void checkSizes(Watch.WatchStream watchStream) {
        if (!watchStream.request().getFragment()) {
            return;
        }
        for (var timedResponse : watchStream.told()) {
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

    private static long events(Watch.WatchStream watchStream) {
        return watchStream.told().stream()
                .mapToLong(timedResponse -> timedResponse.response().getEventsCount())
                .sum();
    }

    /// Called when a watch progress request got no response. This is allowed only for a removed member, which
    /// receives no updates until it learns of its removal.
    void silent(String member) {
        ReferenceLog.check(
                members().stream().noneMatch(host -> host.name.equals(member)),
                () -> member + " ignores watch progress requests");
    }

    /// Checks a snapshot that a client has saved.
    void snapshot(String member, ByteString saved) {
        backups.inspect(member, saved);
    }
}
