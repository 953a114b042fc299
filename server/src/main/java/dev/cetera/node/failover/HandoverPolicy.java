package dev.cetera.node.failover;

import dev.cetera.cluster.MemberId;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Decides when a leader transfers leadership to a voter with a faster disk or more links. Confined to the "raft" loop.
final class HandoverPolicy {
    /// The election timeouts after a handover in which this member starts no other.
    private static final int PAUSE_TIMEOUTS = 10;

    /// The election timeouts that a peer has to connect to the leader after it has connected to another member.
    private static final int CONNECT_TIMEOUTS = 5;

    record Handover(long target, String reason) {}

    private final PeerLinks links;
    private final int electionTicks;

    private long previousPeerIndex;
    private long previousLastIndex;
    private long earlierLastIndex;

    /// The consecutive ticks at which a quorum was prompt, and this member's disk was over a tick behind it.
    private int diskLagTicks;

    private int pauseTicks;

    HandoverPolicy(PeerLinks links, int electionTicks) {
        this.links = links;
        this.electionTicks = electionTicks;
    }

    /// Returns the handover that is due at this tick, if any.
    @Nullable
    Handover tick(Raft raft) {
        long peerIndex = raft.peerQuorumIndex();
        boolean isQuorumPrompt = peerIndex >= earlierLastIndex;
        diskLagTicks = isQuorumPrompt && raft.durableIndex() < previousPeerIndex ? diskLagTicks + 1 : 0;
        previousPeerIndex = peerIndex;
        earlierLastIndex = previousLastIndex;
        previousLastIndex = raft.lastIndex();
        pauseTicks = Math.max(0, pauseTicks - 1);
        if (pauseTicks > 0 || raft.status().role() != Role.LEADER || !raft.acceptsProposals()) {
            return null;
        }
        // Just before a hung disk would make raft step down, which costs an election timeout.
        var handover = diskLagTicks >= electionTicks - 2 ? forDisk(raft) : forLink(raft);
        if (handover != null) {
            pauseTicks = PAUSE_TIMEOUTS * electionTicks;
        }
        return handover;
    }

    private @Nullable Handover forDisk(Raft raft) {
        var needed = links.ownReport(true, true).connected();
        return select(
                raft,
                id -> links.report(id) == null || canLead(id, needed),
                "this member's disk is much slower than those of a quorum");
    }

    private @Nullable Handover forLink(Raft raft) {
        var cut = links.peers().stream().filter(this::isCut).toList();
        if (cut.isEmpty()) {
            return null;
        }
        var needed = links.ownReport(true, true).connected();
        return select(
                raft,
                id -> canLead(id, needed) && canLead(id, cut),
                "this member has no link to member " + MemberId.text(cut.getFirst()));
    }

    /// The delay lets the other members notice too, if the peer has failed altogether.
    private boolean isCut(long peer) {
        long cutTicks = links.cutTicks(peer);
        boolean wasConnected = links.silentTicks(peer) - cutTicks <= electionTicks;
        return cutTicks > (wasConnected ? electionTicks * 2L / 5 : (long) CONNECT_TIMEOUTS * electionTicks);
    }

    private boolean canLead(long candidate, List<Long> needed) {
        var report = links.report(candidate);
        return report != null
                && report.canLead()
                && needed.stream()
                        .allMatch(id -> id == candidate || report.connected().contains(id));
    }

    private @Nullable Handover select(Raft raft, Predicate<Long> isSuitable, String reason) {
        return links.peers().stream()
                .filter(id -> raft.confState().voters().contains(id) && links.raftSilentTicks(id) <= 2)
                .filter(isSuitable)
                .max(Comparator.comparingLong(raft::matchIndex))
                .map(id -> new Handover(id, reason))
                .orElse(null);
    }
}
