package dev.cetera.lab.sim;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.check.CalmAnswers;
import dev.cetera.lab.check.Checks;
import dev.cetera.lab.check.OwnFile;
import dev.cetera.lab.check.SameState;
import dev.cetera.lab.check.Slack;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.workload.Workload;
import dev.cetera.node.Answer;
import dev.cetera.node.engine.Outstanding;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Snapshot;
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
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What is said when the troubles are over: the cluster gets well by itself within a bounded time, everybody who
/// asks from then on is answered, all members are the same and have let go of what is over, and the history keeps
/// all promises. Confined.
final class Verdict {
    private static final long HEALS_WITHIN = 60 * Timeline.SECOND;
    private static final long STEP = 200 * Timeline.MILLISECOND;

    /// How much faster or slower than true time the clock of a member may go: twice what it does.
    private static final double CLOCK_RATE = 0.01;

    /// Of the cluster, all of whose members run 3.3 ([Questions]).
    private static final String VERSION = "3.3.0";

    /// The newest one, and the one that the log goes on from.
    private static final int MOST_SNAPSHOTS = 2;

    /// A lease may live on for so long, unless many ended at once.
    private static final long OVERDUE = 5 * Timeline.SECOND;

    /// After an interruption: by then everybody has heard of it.
    private static final long UNTIL_CALM = 2 * Timeline.SECOND;

    /// Something to wait for.
    @FunctionalInterface
    interface Wait {
        /// What is still in the way, null when nothing is.
        @Nullable
        String why() throws IOException;
    }

    private final Truth truth;
    private final Timeline timeline;
    private final Workload workload;
    private final Gateways gateways;
    private final List<Host> hosts;
    private final Habits habits;
    private final FullFiles fullFiles;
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

    Verdict(Truth truth, Timeline timeline, Workload workload, Gateways gateways, List<Host> hosts, Habits habits) {
        this.truth = truth;
        this.timeline = timeline;
        this.workload = workload;
        this.gateways = gateways;
        this.hosts = hosts;
        this.habits = habits;
        this.fullFiles = new FullFiles(habits.quotaBytes());
        this.backups = new Backups(truth, timeline);
    }

    List<Host> members() {
        return hosts.stream()
                .filter(host ->
                        host.isUp() && truth.members().contains(host.engine().memberId()))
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
            calmSince = timeline.now();
        }
    }

    /// A member has done something.
    void look(Host host) {
        fullFiles.look(host);
    }

    /// Lets time pass until all is well, clients have stopped, and what they left has ended.
    ///
    /// @param calmNanos how long clients go on when it is
    void pass(long calmNanos) throws Exception {
        timeline.runUntil(timeline.now() + 2 * Timeline.SECOND);
        await(this::unsettled);
        probe();
        workload.goOnInPeace();
        calmSince = timeline.now();
        timeline.runUntil(calmSince + calmNanos);
        calmUntil = timeline.now();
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
        var leases = truth.model().leases();
        return leases.isEmpty() ? null : "leases never end: " + leases.keySet();
    }

    private void awaitWatches() throws Exception {
        long revision = truth.model().revision();
        workload.reached(revision);
        await(() -> workload.isSettled() ? null : "there are watches that have not seen revision " + revision);
    }

    void await(Wait wait) throws Exception {
        long end = timeline.now() + HEALS_WITHIN;
        String why = wait.why();
        while (why != null && timeline.now() < end) {
            timeline.runUntil(timeline.now() + STEP);
            why = wait.why();
        }
        if (why != null) {
            throw Truth.broken("long after all troubles " + why);
        }
    }

    @Nullable
    String unsettled() {
        if (!truth.suspects().isEmpty()) {
            return truth.suspects() + " are said to be damaged";
        }
        var running = members();
        if (running.size() != truth.members().size()) {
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
            if (!host.desk().clusterVersion().equals(VERSION)) {
                return host + " takes " + host.desk().clusterVersion() + " for the cluster's version";
            }
        }
        return null;
    }

    private @Nullable String unequal() {
        for (var host : members()) {
            var engine = host.engine();
            if (engine.appliedIndex() != truth.lastIndex() || engine.status().lastIndex() != truth.lastIndex()) {
                return host + " has applied " + engine.appliedIndex() + " of " + truth.lastIndex() + ": "
                        + engine.status();
            }
        }
        return unsettled();
    }

    /// What a member keeps although something newer stands for it. A start would tidy up.
    private @Nullable String hoarded(Host host) throws IOException {
        var log = host.log();
        // Where there was no room for a snapshot, the next one comes only with further entries.
        long most = host.wasFull() ? Long.MAX_VALUE : 2 * habits.snapshotCount();
        long behind = log.lastIndex() - log.baseIndex();
        if (behind > most) {
            return host + " has " + behind + " entries behind its newest snapshot";
        }
        long bytes = log.bytesBehindBase();
        if (!host.wasFull() && bytes > 2 * habits.logLimits().snapshotBytes()) {
            return host + " has " + bytes + " bytes behind its newest snapshot";
        }
        // Who leads keeps them for whoever has just taken a snapshot.
        long inMemory = host.engine().status().lastIndex() - host.engine().firstIndex() + 1;
        if (!host.hasLed() && inMemory - habits.logLimits().catchUpEntries() > most) {
            return host + " has " + inMemory + " entries in memory, and a snapshot that stands for most of them";
        }
        if (host.engine().status().leader() == host.engine().memberId()
                && inMemory > habits.logLimits().catchUpEntries()) {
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
        var call = gateways.asRoot(host).newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (status.isOk()) {
                            succeeded.add(host);
                        } else {
                            timeline.in(STEP, () -> ask(host, method, request, succeeded));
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
        var digests = new ArrayList<SameState.Digest>();
        for (var host : members()) {
            truth.checkAll(host, truth.lastIndex());
            var backend = host.engine().machine().backend();
            backend.commit();
            var fault = OwnFile.fault(backend, host.engine().membership().members());
            Truth.check(fault.isEmpty(), () -> host + " has a wrong file: " + fault.orElse(""));
            digests.add(SameState.of(host.name, backend));
            checkMemberList(host);
        }
        var difference = SameState.difference(digests);
        Truth.check(difference.isEmpty(), () -> "members differ: " + difference);
        for (var host : members()) {
            await(() -> kept(host));
        }
        awaitWatches(); // a client may have noticed only now that it was cut off before, and look elsewhere
        var history = workload.history(true, hosts.size());
        for (var watch : history.watches()) {
            legs += watch.legs().size();
            for (var leg : watch.legs()) {
                watchEvents += events(leg);
                checkSizes(leg);
            }
        }
        truth.checkAnswers(history);
        backups.check(history);
        Listings.check(history, truth);
        fullFiles.check(history, calmSince + UNTIL_CALM, truth.ranOutOfSpace());
        var story = Checks.check(history, Slack.calmSince(calmSince, CLOCK_RATE, overdue()));
        if (!story.isDecided()) {
            undecided++;
        }
        var names = members().stream().map(Host::toString).collect(Collectors.toSet());
        calmCalls = CalmAnswers.check(history, calmSince + UNTIL_CALM, calmUntil, names);
    }

    /// Whoever leads notices when the others seem to have different keys, if it compares them from time to time.
    /// Only for the end: they go on seeming so.
    void findDamage() throws Exception {
        var suspects = members();
        // There is no hash where all is compacted up to the newest revision.
        boolean isComparable = truth.model().compacted() < truth.model().revision()
                && !truth.access().enabled();
        if (habits.checkNanos() == 0 || suspects.size() < 2 || !isComparable) {
            return;
        }
        int before = truth.accusations();
        for (var host : suspects) {
            truth.accuse(host.memberId());
            host.seemDamaged();
        }
        await(() -> truth.accusations() > before ? null : "no leader notices that others have different keys");
    }

    /// By this clients find the members, and new members the others. What a member said of itself in an earlier
    /// life may have come last.
    private void checkMemberList(Host host) {
        Truth.check(
                truth.wasPublished(host.name, List.of(host.clientUrl())),
                () -> host + " serves clients at " + host.clientUrl() + ", and has told nobody");
        host.desk().memberList(new Answer<>() {
            @Override
            public void done(MemberListResponse response) {
                for (var member : response.getMembersList()) {
                    Truth.check(
                            truth.wasPublished(member.getName(), member.getClientURLsList())
                                    && truth.peerUrls().contains(List.copyOf(member.getPeerURLsList())),
                            () -> host + " says that " + member.getName() + " is reached at "
                                    + member.getClientURLsList() + " and " + member.getPeerURLsList());
                }
            }

            @Override
            public void refused(Refusal why) {
                throw Truth.broken(host + " does not say who the members are: " + why.text());
            }
        });
    }

    /// A new leader lets only so many leases end in a second.
    private long overdue() {
        var limits = habits.sizes().state().leases();
        int most = truth.mostLeases();
        return most < limits.spreadFrom() ? OVERDUE : OVERDUE + most * Timeline.SECOND / limits.endingPerSecond();
    }

    /// What a member has not finished or let go of, now that everything is done.
    private @Nullable String kept(Host host) throws IOException {
        var conf = host.engine().confState();
        if (!Set.copyOf(conf.voters()).equals(truth.members())) {
            return host + " takes for voters " + conf + ", not " + truth.members();
        }
        var machine = host.engine().machine();
        try (var file = machine.backend().snapshot()) {
            long compacted = file.compaction(MetaKey.FINISHED_COMPACTION);
            if (compacted != truth.model().compacted()) {
                return host + " was not finished with the compaction at "
                        + truth.model().compacted() + ", its file says " + compacted;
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
        long answers = gateways.to(host).unsent();
        if (events != 0 || answers != 0) {
            return host + " still counts " + events + " bytes of events on their way, and " + answers + " of answers";
        }
        var outstanding = host.engine().outstanding();
        if (!outstanding.equals(Outstanding.NOTHING)) {
            return host + " still counts " + outstanding;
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
    private void checkSizes(Watch.Leg leg) {
        if (!leg.request().getFragment()) {
            return;
        }
        for (var told : leg.told()) {
            var response = told.response();
            Truth.check(
                    response.getEventsCount() < 2
                            || response.getSerializedSize()
                                    <= habits.watchLimits().responseBytes(),
                    () -> leg.member() + " sends " + response.getSerializedSize() + " bytes in one piece, and may send "
                            + habits.watchLimits().responseBytes());
        }
    }

    private static long events(Watch.Leg leg) {
        return leg.told().stream()
                .mapToLong(told -> told.response().getEventsCount())
                .sum();
    }

    /// Somebody who watches has asked a member in vain how far it is. One that was removed has an excuse: nobody
    /// tells it what is new, until it hears of that.
    void silent(String member) {
        Truth.check(
                members().stream().noneMatch(host -> host.name.equals(member)),
                () -> member + " does not say how far watches are");
    }

    /// A client has saved a member's database.
    void snapshot(String member, ByteString saved) {
        backups.look(member, saved);
    }
}
