package dev.cetera.node.failover;

import dev.cetera.raft.Entry;
import dev.cetera.raft.ProposalResult;
import dev.cetera.raft.Raft;
import java.util.HashSet;
import java.util.Set;

/// Tests whether a peer stores a new empty entry promptly. Nothing else shows that an idle disk has become slow, and a
/// transfer to such a member would leave the cluster without a leader for several of its syncs.
///
/// The entry is an ordinary one, so it needs no extension and tests all peers at once. A result holds for an election
/// timeout, and only then can another probe begin. Confined to the "raft" loop.
final class SuccessorProbe {
    private final PeerLinks links;
    private final Thresholds thresholds;
    private final Set<Long> passed = new HashSet<>();

    /// The term and the index of the latest probe's entry, and the ticks since it was appended.
    private long term;

    private long index;
    private long ticks = Integer.MAX_VALUE;

    SuccessorProbe(PeerLinks links, Thresholds thresholds) {
        this.links = links;
        this.thresholds = thresholds;
    }

    void tick() {
        ticks++;
    }

    /// Records the peers that have stored the entry in time, and returns whether one of them is new.
    boolean observe(Raft raft) {
        if (ticks > thresholds.promptAcknowledgment() || raft.status().term() != term) {
            return false;
        }
        return passed.addAll(links.peers().stream()
                .filter(peer -> raft.matchIndex(peer) >= index)
                .toList());
    }

    /// Returns whether `peer` has passed the current probe, and begins one if there is none. Only for the leader.
    boolean confirms(Raft raft, long peer) {
        if (ticks <= thresholds.election() && raft.status().term() == term) {
            return passed.contains(peer);
        }
        if (raft.propose(Entry.NO_DATA) instanceof ProposalResult.Accepted(long entryTerm, long entryIndex)) {
            term = entryTerm;
            index = entryIndex;
            ticks = 0;
            passed.clear();
        }
        return false;
    }
}
