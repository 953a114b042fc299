package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.PeerClient;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Polls the peer URL of each member from `member add`, and reserves its ID for the first process that waits there.
/// That process starts only once all members have stored the claim, so no other directory gets the same ID.
///
/// [#tick] is confined to one thread; the requests complete on any.
final class ClaimCollector {
    private static final int ROUNDS_PER_ELECTION = 4;

    private final MemberState state;
    private final PeerClient peerClient;
    private final HistoryRecorder recorder;
    private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();
    private long nextRoundNanos;

    ClaimCollector(MemberState state, TimeSource time, PeerClient peerClient, HistoryRecorder recorder) {
        this.state = state;
        this.peerClient = peerClient;
        this.recorder = recorder;
        this.nextRoundNanos = time.nanos();
    }

    void tick(long now) {
        if (now - nextRoundNanos < 0) {
            return;
        }
        nextRoundNanos = now + state.config().electionNanos() / ROUNDS_PER_ELECTION;
        for (var member : state.membership().members()) {
            if (!member.isStarted() && !recorder.history().hasId(member.id()) && inFlight.add(member.id())) {
                var _ = peerClient
                        .report(member.peerUrls().getFirst())
                        .thenAccept(report -> onReport(member, report))
                        .whenComplete((_, _) -> inFlight.remove(member.id()));
            }
        }
    }

    private void onReport(Member member, MemberReport report) {
        if (report.getState() != MemberReport.State.RUNNING && report.getID() != 0) {
            recorder.claim(member, report.getID());
        }
    }
}
