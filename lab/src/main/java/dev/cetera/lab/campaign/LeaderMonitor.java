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
    private static final long POLL_INTERVAL_NANOS = 100_000_000;
    private static final long STATUS_TIMEOUT_MILLIS = 400;

    /// The observed leader.
    private record Observation(Member leader, long term) {}

    private final Map<Member, RawConnection> members = new LinkedHashMap<>();
    private final Thread thread;
    private final List<ElectionWindow> electionWindows = new ArrayList<>();
    private final List<Duration> elections = new ArrayList<>();
    private @Nullable Observation observation;
    private @Nullable Observation lastLeader;
    private long lastConfirmedNanos = Long.MIN_VALUE;
    private @Nullable Member lostLeader;
    private long lostNanos;
    private long revision;

    private LeaderMonitor(List<Member> members) {
        members.forEach(member -> this.members.put(member, new RawConnection(member)));
        this.thread = Thread.ofPlatform().name("leader-monitor").daemon().unstarted(this::run);
    }

    static LeaderMonitor over(List<Member> members) {
        var leaderMonitor = new LeaderMonitor(members);
        leaderMonitor.thread.start();
        return leaderMonitor;
    }

    private void run() {
        try {
            while (true) {
                poll();
                TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL_NANOS);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void poll() throws InterruptedException {
        long begin = System.nanoTime();
        var responses = new LinkedHashMap<Member, Future<StatusResponse>>();
        members.forEach((member, rawConnection) -> {
            rawConnection.channel().resetConnectBackoff();
            responses.put(
                    member,
                    MaintenanceGrpc.newFutureStub(rawConnection.channel())
                            .withDeadlineAfter(STATUS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                            .status(StatusRequest.getDefaultInstance()));
        });
        Observation seen = null;
        long newestTerm = 0;
        long newestRevision = 0;
        for (var entry : responses.entrySet()) {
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
        recordPoll(seen, newestRevision, begin, System.nanoTime());
    }

    private synchronized void recordPoll(@Nullable Observation seen, long newestRevision, long begin, long end) {
        revision = Math.max(revision, newestRevision);
        observation = seen;
        notifyAll();
        if (seen == null) {
            return;
        }
        if (!seen.equals(lastLeader)) {
            electionWindows.add(new ElectionWindow(lastConfirmedNanos, end));
            lastLeader = seen;
            if (lostLeader != null && lostLeader != seen.leader()) {
                elections.add(Duration.ofNanos(end - lostNanos));
            }
            lostLeader = null;
        }
        lastConfirmedNanos = begin;
    }

    /// Returns the leader found by the last poll, or null if it found none.
    synchronized @Nullable Member leader() {
        Observation seen = observation;
        return seen == null ? null : seen.leader();
    }

    /// Waits for a leader other than `member` and returns it. Returns null on timeout.
    synchronized @Nullable Member awaitLeaderOtherThan(Member member, long timeoutNanos) throws InterruptedException {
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
    synchronized void recordLoss(Member member) {
        if (lastLeader != null && lastLeader.leader() == member) {
            lostLeader = member;
            lostNanos = System.nanoTime();
        }
    }

    /// Returns the intervals so far in which the leader may have changed.
    synchronized List<ElectionWindow> electionWindows() {
        var all = new ArrayList<>(electionWindows);
        if (observation == null) {
            all.add(new ElectionWindow(lastConfirmedNanos, System.nanoTime()));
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
