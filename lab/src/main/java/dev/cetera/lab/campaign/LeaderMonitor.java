package dev.cetera.lab.campaign;

import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.lab.check.TimeTolerance.ElectionWindow;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.RawConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Continuously polls all members for the leader, bypassing the proxies, and records when the leader may have changed.
///
/// A term has at most one leader. If two polls show the same leader in the same term and no member in a later term,
/// there was no other leader between them. Any other interval counts as a possible election.
///
/// Guarded by its own monitor; polls on its own thread.
final class LeaderMonitor implements AutoCloseable {
    private static final long PAUSE_NANOS = 100_000_000;
    private static final long PATIENCE_MILLIS = 400;

    /// The observed leader.
    private record Observation(Member leader, long term) {}

    private final Map<Member, RawConnection> members = new LinkedHashMap<>();
    private final Thread thread;
    private final List<ElectionWindow> upheavals = new ArrayList<>();
    private final List<Duration> elections = new ArrayList<>();
    private @Nullable Observation observation;
    private @Nullable Observation calm;
    private long calmUntil = Long.MIN_VALUE;
    private @Nullable Member gone;
    private long goneNanos;
    private long revision;

    private LeaderMonitor(List<Member> members) {
        members.forEach(member -> this.members.put(member, new RawConnection(member)));
        this.thread = Thread.ofPlatform().name("watchman").daemon().unstarted(this::run);
    }

    static LeaderMonitor over(List<Member> members) {
        var leaderMonitor = new LeaderMonitor(members);
        leaderMonitor.thread.start();
        return leaderMonitor;
    }

    private void run() {
        try {
            while (true) {
                look();
                TimeUnit.NANOSECONDS.sleep(PAUSE_NANOS);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void look() throws InterruptedException {
        long begin = System.nanoTime();
        var asked = new LinkedHashMap<Member, Future<StatusResponse>>();
        members.forEach((member, rawConnection) -> {
            rawConnection.channel().resetConnectBackoff();
            asked.put(
                    member,
                    MaintenanceGrpc.newFutureStub(rawConnection.channel())
                            .withDeadlineAfter(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                            .status(StatusRequest.getDefaultInstance()));
        });
        Observation seen = null;
        long newestTerm = 0;
        long newestRevision = 0;
        for (var entry : asked.entrySet()) {
            StatusResponse status;
            try {
                status = entry.getValue().get();
            } catch (ExecutionException down) {
                continue;
            }
            newestRevision = Math.max(newestRevision, status.getHeader().getRevision());
            if (status.getRaftTerm() > newestTerm) {
                newestTerm = status.getRaftTerm();
                seen = null;
            }
            if (status.getRaftTerm() == newestTerm
                    && status.getLeader() == status.getHeader().getMemberId()) {
                seen = new Observation(entry.getKey(), newestTerm);
            }
        }
        saw(seen, newestRevision, begin, System.nanoTime());
    }

    private synchronized void saw(@Nullable Observation seen, long newestRevision, long begin, long end) {
        revision = Math.max(revision, newestRevision);
        observation = seen;
        notifyAll();
        if (seen == null) {
            return;
        }
        if (!seen.equals(calm)) {
            upheavals.add(new ElectionWindow(calmUntil, end));
            calm = seen;
            if (gone != null && gone != seen.leader()) {
                elections.add(Duration.ofNanos(end - goneNanos));
            }
            gone = null;
        }
        calmUntil = begin;
    }

    /// Returns the leader found by the last poll, or null if it found none.
    synchronized @Nullable Member leader() {
        Observation seen = observation;
        return seen == null ? null : seen.leader();
    }

    /// Waits for a leader other than `member` and returns it. Returns null on timeout.
    synchronized @Nullable Member awaitLeaderBut(Member member, long timeoutNanos) throws InterruptedException {
        long begin = System.nanoTime();
        while (observation == null || observation.leader() == member) {
            long left = timeoutNanos - (System.nanoTime() - begin);
            if (left <= 0) {
                return null;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return observation.leader();
    }

    /// Returns the highest revision that any member has reported.
    synchronized long revision() {
        return revision;
    }

    /// Records that `member` is being killed, stopped or frozen. If it is the leader, this starts the election timer.
    synchronized void goes(Member member) {
        if (calm != null && calm.leader() == member) {
            gone = member;
            goneNanos = System.nanoTime();
        }
    }

    /// Returns the intervals so far in which the leader may have changed.
    synchronized List<ElectionWindow> upheavals() {
        var all = new ArrayList<>(upheavals);
        if (observation == null) {
            all.add(new ElectionWindow(calmUntil, System.nanoTime()));
        }
        return all;
    }

    /// Returns the times from the loss of a leader until another member took over.
    synchronized List<Duration> elections() {
        return List.copyOf(elections);
    }

    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        members.values().forEach(RawConnection::close);
    }
}
