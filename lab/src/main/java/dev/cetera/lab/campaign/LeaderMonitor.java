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

    static LeaderMonitor start(List<Member> members) {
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
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void poll() throws InterruptedException {
        long startNanos = System.nanoTime();
        var responses = new LinkedHashMap<Member, Future<StatusResponse>>();
        members.forEach((member, rawConnection) -> {
            rawConnection.channel().resetConnectBackoff();
            responses.put(
                    member,
                    MaintenanceGrpc.newFutureStub(rawConnection.channel())
                            .withDeadlineAfter(STATUS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                            .status(StatusRequest.getDefaultInstance()));
        });
        Observation observed = null;
        long newestTerm = 0;
        long newestRevision = 0;
        for (var entry : responses.entrySet()) {
            StatusResponse status;
            try {
                status = entry.getValue().get();
            } catch (ExecutionException e) {
                continue;
            }
            newestRevision = Math.max(newestRevision, status.getHeader().getRevision());
            if (status.getRaftTerm() > newestTerm) {
                newestTerm = status.getRaftTerm();
                observed = null;
            }
            if (status.getRaftTerm() == newestTerm
                    && status.getLeader() == status.getHeader().getMemberId()) {
                observed = new Observation(entry.getKey(), newestTerm);
            }
        }
        recordPoll(observed, newestRevision, startNanos, System.nanoTime());
    }

    private synchronized void recordPoll(
            @Nullable Observation observed, long newestRevision, long startNanos, long endNanos) {
        revision = Math.max(revision, newestRevision);
        observation = observed;
        notifyAll();
        if (observed == null) {
            return;
        }
        if (!observed.equals(lastLeader)) {
            electionWindows.add(new ElectionWindow(lastConfirmedNanos, endNanos));
            lastLeader = observed;
            if (lostLeader != null && lostLeader != observed.leader()) {
                elections.add(Duration.ofNanos(endNanos - lostNanos));
            }
            lostLeader = null;
        }
        lastConfirmedNanos = startNanos;
    }

    /// Returns the leader found by the last poll, or null if it found none.
    synchronized @Nullable Member leader() {
        Observation observed = observation;
        return observed == null ? null : observed.leader();
    }

    /// Waits for a leader other than `member` and returns it. Returns null on timeout.
    synchronized @Nullable Member awaitLeaderOtherThan(Member member, long timeoutNanos) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (observation == null || observation.leader() == member) {
            long remainingNanos = timeoutNanos - (System.nanoTime() - startNanos);
            if (remainingNanos <= 0) {
                return null;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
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
        var windows = new ArrayList<>(electionWindows);
        if (observation == null) {
            windows.add(new ElectionWindow(lastConfirmedNanos, System.nanoTime()));
        }
        return windows;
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
