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
import dev.cetera.node.engine.InFlightCounts;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Snapshot;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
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
    private static final long STEP = 200 * EventQueue.MILLISECOND;

    /// How much faster or slower than true time the clock of a member may go: twice what it does.
    private static final double CLOCK_RATE = 0.01;

    /// The newest one, and the one that the log goes on from.
    private static final int MOST_SNAPSHOTS = 2;

    /// A lease may live on for so long, unless many ended at once.
    private static final long OVERDUE = 5 * EventQueue.SECOND;

    /// After an interruption: by then everybody has heard of it.
    private static final long UNTIL_CALM = 2 * EventQueue.SECOND;

    /// Something to wait for.
    @FunctionalInterface
    interface Wait {
        /// What is still in the way, null when nothing is.
        @Nullable
        String why() throws IOException;
    }

    private final Version release;
    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;
    private final Workload workload;
    private final SimEndpoints simEndpoints;
    private final List<Host> hosts;
    private final SimLimits simLimits;
    private final QuotaTracker quotaTracker;
    private final Backups backups;

    /// Since then one leader leads, whom nothing keeps from ending leases, and everybody serves.
    private long calmSince;

    /// When clients stopped.
    private long calmUntil;

    /// Clients were told all that they will be told, and no lease lives.
    private boolean atRest;

    private int undecided;
    private long watchEvents;
    private int legs;
    private int calmCalls;

    FinalChecks(
            ReferenceLog referenceLog,
            EventQueue eventQueue,
            Workload workload,
            SimEndpoints simEndpoints,
            List<Host> hosts,
            SimLimits simLimits,
            Version release) {
        this.release = release;
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
        this.workload = workload;
        this.simEndpoints = simEndpoints;
        this.hosts = hosts;
        this.simLimits = simLimits;
        this.quotaTracker = new QuotaTracker(simLimits.quotaBytes());
        this.backups = new Backups(referenceLog, eventQueue);
    }

    List<Host> members() {
        return hosts.stream()
                .filter(host -> host.isUp()
                        && referenceLog.members().contains(host.engine().memberId()))
                .toList();
    }

    void count(Report.Counts counts) {
        counts.add("watches", "events", watchEvents)
                .add("watches", "streams", legs)
                .add("checks", "histories", 1)
                .add("checks", "undecided", undecided)
                .add("checks", "calm calls", calmCalls)
                .add("checks", "saved snapshots", backups.count());
    }

    /// A member has begun to lead, to serve, or to go on from another one's database: who asked before that may
    /// never learn what became of it, and a lease may have been given its full time again.
    void interrupted() {
        if (!atRest) {
            calmSince = eventQueue.now();
        }
    }

    /// A member has done something.
    void look(Host host) {
        quotaTracker.look(host);
    }

    /// Lets time pass until all is well, clients have stopped, and what they left has ended.
    ///
    /// @param calmNanos how long clients go on when it is
    void pass(long calmNanos) throws Exception {
        eventQueue.runUntil(eventQueue.now() + 2 * EventQueue.SECOND);
        await(this::unsettled);
        probe();
        workload.goOnInPeace();
        calmSince = eventQueue.now();
        eventQueue.runUntil(calmSince + calmNanos);
        calmUntil = eventQueue.now();
        workload.stop();
        // Leases that nobody renews any more end, whoever has the right to their keys.
        await(this::livingLeases);
        workload.end();
        await(() -> workload.isIdle() ? null : "there are calls without an outcome");
        await(this::livingLeases); // of late calls
        await(this::unsettled);
        for (var host : members()) {
            await(() -> hoarded(host));
        }
        awaitWatches();
        atRest = true;
    }

    @Nullable
    String livingLeases() {
        var leases = referenceLog.model().leases();
        return leases.isEmpty() ? null : "leases never end: " + leases.keySet();
    }

    private void awaitWatches() throws Exception {
        long revision = referenceLog.model().revision();
        workload.reached(revision);
        await(() -> workload.isSettled() ? null : "there are watches that have not seen revision " + revision);
    }

    void await(Wait wait) throws Exception {
        long end = eventQueue.now() + HEALS_WITHIN;
        String why = wait.why();
        while (why != null && eventQueue.now() < end) {
            eventQueue.runUntil(eventQueue.now() + STEP);
            why = wait.why();
        }
        if (why != null) {
            throw ReferenceLog.broken("long after all troubles " + why);
        }
    }

    @Nullable
    String unsettled() {
        if (!referenceLog.suspects().isEmpty()) {
            return referenceLog.suspects() + " are said to be damaged";
        }
        if (!referenceLog.learners().isEmpty()) {
            return "the learners " + referenceLog.learners() + " are not promoted";
        }
        var running = members();
        if (running.size() != referenceLog.members().size()) {
            return running + " run alone";
        }
        var leaders = running.stream().filter(Host::leads).toList();
        if (leaders.size() != 1) {
            return "these lead: " + leaders;
        }
        for (var host : running) {
            var engine = host.engine();
            if (engine.appliedIndex() != engine.status().commit()) {
                return host + " has applied " + engine.appliedIndex() + ": " + engine.status();
            }
            if (engine.status().leader() != leaders.getFirst().engine().memberId()) {
                return host + " follows " + engine.status().leader();
            }
            if (host.services() == null) {
                return host + " does not serve";
            }
            var version = expectedVersion();
            if (!host.desk().clusterVersion().equals(version.text())) {
                return host + " takes " + host.desk().clusterVersion() + " for the cluster's version";
            }
            if (!host.desk().release().withoutPatch().equals(version)
                    || host.desk().isDowngrading()) {
                return host + " presents " + host.desk().release() + "; downgrading: "
                        + host.desk().isDowngrading();
            }
        }
        return null;
    }

    private Version expectedVersion() {
        var requested =
                referenceLog.releaseChanges() > 0 ? referenceLog.clusterVersion() : referenceLog.downgradeTarget();
        return Objects.requireNonNullElse(requested, release.withoutPatch());
    }

    private @Nullable String unequal() {
        for (var host : members()) {
            var engine = host.engine();
            if (engine.appliedIndex() != referenceLog.lastIndex()
                    || engine.status().lastIndex() != referenceLog.lastIndex()) {
                return host + " has applied " + engine.appliedIndex() + " of " + referenceLog.lastIndex() + ": "
                        + engine.status();
            }
        }
        return unsettled();
    }

    /// What a member keeps although something newer stands for it. A start would tidy up.
    private @Nullable String hoarded(Host host) throws IOException {
        var log = host.log();
        // Where there was no room for a snapshot, the next one comes only with further entries.
        long most = host.wasFull() ? Long.MAX_VALUE : 2 * simLimits.snapshotCount();
        long behind = log.lastIndex() - log.baseIndex();
        if (behind > most) {
            return host + " has " + behind + " entries behind its newest snapshot";
        }
        long bytes = log.bytesBehindBase();
        if (!host.wasFull() && bytes > 2 * simLimits.logLimits().snapshotBytes()) {
            return host + " has " + bytes + " bytes behind its newest snapshot";
        }
        // Who leads keeps them for whoever has just taken a snapshot.
        long inMemory = host.engine().status().lastIndex() - host.engine().firstIndex() + 1;
        if (!host.hasLed() && inMemory - simLimits.logLimits().catchUpEntries() > most) {
            return host + " has " + inMemory + " entries in memory, and a snapshot that stands for most of them";
        }
        if (host.engine().status().leader() == host.engine().memberId()
                && inMemory > simLimits.logLimits().catchUpEntries()) {
            return host + " leads, and has " + inMemory + " entries in memory that all members have";
        }
        var files = host.disk().list(Host.SNAPSHOTS);
        if (files.stream().anyMatch(name -> name.startsWith("tmp") || name.startsWith("db.tmp"))) {
            return host + " keeps what was never finished: " + files;
        }
        long snapshots = files.stream().filter(name -> name.endsWith(".snap")).count();
        // The index of its snapshot is the name of a database that was received.
        boolean hasOldDatabase = files.stream()
                .filter(name -> name.endsWith(".snap.db"))
                .anyMatch(name -> Long.parseLong(name, 0, 16, 16) < log.baseIndex());
        return snapshots > MOST_SNAPSHOTS || hasOldDatabase ? host + " keeps the files " + files : null;
    }

    // ---- whether everybody is served ----

    /// Through each member something can be agreed on, and read. One whose removal was under way may leave
    /// meanwhile.
    private void probe() throws Exception {
        var wanted = members();
        var agreed = new HashSet<Host>();
        var read = new HashSet<Host>();
        for (var host : wanted) {
            ask(host, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance(), agreed);
            askToRead(host, read);
        }
        await(() -> {
            var still = members();
            return wanted.stream()
                            .allMatch(host -> !still.contains(host) || (agreed.contains(host) && read.contains(host)))
                    ? null
                    : "requests succeed through " + agreed + " and " + read + " only";
        });
    }

    /// Waits until something is agreed on through this member.
    void agree(Host through) throws Exception {
        var agreed = new HashSet<Host>();
        ask(through, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance(), agreed);
        await(() -> agreed.isEmpty() ? "nothing can be agreed on through " + through : null);
    }

    /// Waits until each member can be read from.
    void readEverywhere() throws Exception {
        var wanted = members();
        var read = new LinkedHashSet<Host>();
        wanted.forEach(host -> askToRead(host, read));
        await(() -> read.containsAll(wanted) ? null : "nobody writes, and only " + read + " can be read from");
    }

    private void askToRead(Host host, Set<Host> succeeded) {
        var range = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("probe"))
                .build();
        ask(host, KVGrpc.getRangeMethod(), range, succeeded);
    }

    /// Asks again and again.
    private <Q, A> void ask(Host host, MethodDescriptor<Q, A> method, Q request, Set<Host> succeeded) {
        var call = simEndpoints.asRoot(host).newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (status.isOk()) {
                            succeeded.add(host);
                        } else {
                            eventQueue.in(STEP, () -> ask(host, method, request, succeeded));
                        }
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
    }

    // ---- the history, and the state ----

    /// Says whether all promises were kept.
    void judge() throws Exception {
        awaitWatches();
        await(this::unequal);
        var digests = new ArrayList<ReplicaConsistency.Digest>();
        for (var host : members()) {
            referenceLog.checkAll(host, referenceLog.lastIndex());
            var backend = host.engine().machine().backend();
            backend.commit();
            var fault = BackendInvariants.fault(backend, host.engine().membership());
            ReferenceLog.check(fault.isEmpty(), () -> host + " has a wrong file: " + fault.orElse(""));
            digests.add(ReplicaConsistency.of(host.name, backend));
            checkMemberList(host);
        }
        var difference = ReplicaConsistency.difference(digests);
        ReferenceLog.check(difference.isEmpty(), () -> "members differ: " + difference);
        for (var host : members()) {
            await(() -> kept(host));
        }
        awaitWatches(); // a client may have noticed only now that it was cut off before, and look elsewhere
        var history = workload.history(true, hosts.size());
        for (var watch : history.watches()) {
            legs += watch.legs().size();
            for (var watchStream : watch.legs()) {
                watchEvents += events(watchStream);
                checkSizes(watchStream);
            }
        }
        referenceLog.checkAnswers(history);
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

    /// Whoever leads notices when the others seem to have different keys, if it compares them from time to time.
    /// Only for the end: they go on seeming so.
    void findDamage() throws Exception {
        var suspects = members();
        // There is no hash where all is compacted up to the newest revision.
        boolean isComparable = referenceLog.model().compacted()
                        < referenceLog.model().revision()
                && !referenceLog.access().enabled()
                && (referenceLog.model().hash() != null || !Feature.EMPTY_STORE_HASH_SKIPPED.in(expectedVersion()));
        if (simLimits.checkNanos() == 0 || suspects.size() < 2 || !isComparable) {
            return;
        }
        int before = referenceLog.accusations();
        referenceLog.accuse(0); // by the compaction check, if no hash has a majority
        for (var host : suspects) {
            referenceLog.accuse(host.memberId());
            host.seemDamaged();
        }
        await(() -> referenceLog.accusations() > before ? null : "no leader notices that others have different keys");
    }

    /// By this clients find the members, and new members the others. What a member said of itself in an earlier
    /// life may have come last.
    private void checkMemberList(Host host) {
        ReferenceLog.check(
                referenceLog.wasPublished(host.name, List.of(host.clientUrl())),
                () -> host + " serves clients at " + host.clientUrl() + ", and has told nobody");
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
                throw ReferenceLog.broken(host + " does not say who the members are: " + why.text());
            }
        });
    }

    /// A new leader lets only so many leases end in a second.
    private long overdue() {
        var limits = simLimits.sizes().state().leases();
        int most = referenceLog.mostLeases();
        return most < limits.spreadFrom() ? OVERDUE : OVERDUE + most * EventQueue.SECOND / limits.endingPerSecond();
    }

    /// What a member has not finished or let go of, now that everything is done.
    private @Nullable String kept(Host host) throws IOException {
        var conf = host.engine().confState();
        if (!Set.copyOf(conf.voters()).equals(referenceLog.members())) {
            return host + " takes for voters " + conf + ", not " + referenceLog.members();
        }
        var machine = host.engine().machine();
        try (var file = machine.backend().snapshot()) {
            long compacted = file.compaction(MetaKey.FINISHED_COMPACTION);
            if (compacted != referenceLog.model().compacted()) {
                return host + " was not finished with the compaction at "
                        + referenceLog.model().compacted() + ", its file says " + compacted;
            }
            long stored = revisions(file);
            long indexed = machine.store().indexed();
            if (indexed != stored) {
                return host + " has " + indexed + " revisions in its index, and " + stored + " in its file";
            }
        }
        var _ = machine.store().tidy(1); // as after a commit of its own
        int remembered = machine.store().remembered();
        if (remembered > 0) {
            return host + " keeps " + remembered + " changes in memory that its file has";
        }
        int attached = machine.leases().attached();
        if (attached > 0) {
            return host + " keeps " + attached + " keys of leases that have ended";
        }
        var watching = host.serving().watching();
        long watchers = watching.counters().watchers();
        if (watching.ranges() > watchers) {
            return host + " compares changes with " + watching.ranges() + " ranges for " + watchers + " watchers";
        }
        long streams = watching.counters().streams();
        if (watching.asking() > streams) {
            return host + " is to tell " + watching.asking() + " clients how far it is, and only " + streams + " watch";
        }
        long events = watching.bytesOnTheWay();
        long answers = simEndpoints.to(host).unsent();
        if (events != 0 || answers != 0) {
            return host + " still counts " + events + " bytes of events on their way, and " + answers + " of answers";
        }
        var inFlightCounts = host.engine().outstanding();
        if (!inFlightCounts.equals(InFlightCounts.NOTHING)) {
            return host + " still counts " + inFlightCounts;
        }
        long segments = host.log().oldSegments();
        return segments > 1 ? host + " keeps " + segments + " segments of its log from before a snapshot" : null;
    }

    private static long revisions(Snapshot file) throws IOException {
        long count = 0;
        var cursor = file.cursor(Bucket.KEY);
        for (boolean more = cursor.first(); more; more = cursor.next()) {
            count++;
        }
        return count;
    }

    /// Who takes parts is sent no more at once than fits, but a single event whole.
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
                            + " bytes in one piece, and may send "
                            + simLimits.watchLimits().responseBytes());
        }
    }

    private static long events(Watch.WatchStream watchStream) {
        return watchStream.told().stream()
                .mapToLong(timedResponse -> timedResponse.response().getEventsCount())
                .sum();
    }

    /// Somebody who watches has asked a member in vain how far it is. One that was removed has an excuse: nobody
    /// tells it what is new, until it hears of that.
    void silent(String member) {
        ReferenceLog.check(
                members().stream().noneMatch(host -> host.name.equals(member)),
                () -> member + " does not say how far watches are");
    }

    /// A client has saved a member's database.
    void snapshot(String member, ByteString saved) {
        backups.look(member, saved);
    }
}
