package dev.cetera.node.autopilot;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.logs.Log;
import java.util.List;

/// A process that has asked to join. Immutable.
///
/// @param confirmed whether it has just responded with this ID at its first peer URL
/// @param gracePeriodElapsed whether it has waited long enough for a restarting member of the same name to reappear
record Candidate(long id, String name, List<String> peerUrls, boolean confirmed, boolean gracePeriodElapsed) {
    Candidate {
        peerUrls = List.copyOf(peerUrls);
    }

    Candidate asConfirmed() {
        return new Candidate(id, name, peerUrls, true, gracePeriodElapsed);
    }

    /// Returns whether it has the name or a peer URL of a member.
    boolean replaces(Member member) {
        return (member.isStarted() && member.name().equals(name)) || PeerUrls.overlap(member.peerUrls(), peerUrls);
    }

    /// Returns whether it has proved that a member no longer listens at one of that member's URLs.
    boolean occupiesUrlOf(Member member) {
        return confirmed && PeerUrls.overlap(member.peerUrls(), List.of(peerUrls.getFirst()));
    }

    @Override
    public String toString() {
        return Log.sanitize(name) + " at " + Log.sanitize(peerUrls.getFirst());
    }
}
