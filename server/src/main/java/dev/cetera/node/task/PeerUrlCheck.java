package dev.cetera.node.task;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.config.Clustering;
import dev.cetera.logs.Log;
import dev.cetera.node.spi.MemberConfig;
import org.jspecify.annotations.Nullable;

/// Warns when a member's advertised peer URLs differ from those in the member list. The flag takes effect only at
/// bootstrap, so after a move the other members, and any that join, still dial the old address. Stateless.
final class PeerUrlCheck {
    private static final Log LOG = Log.of("etcdserver");

    private PeerUrlCheck() {}

    /// Logs a warning if the URLs differ.
    ///
    /// @param listedMember this member's entry in an up-to-date member list
    static void warnIfMoved(MemberConfig config, @Nullable Member listedMember) {
        boolean forceNewCluster = config.clustering().restart() == Clustering.Restart.ALONE;
        if (listedMember == null
                || PeerUrls.canonical(listedMember.peerUrls()).equals(PeerUrls.canonical(config.peerUrls()))
                || (!forceNewCluster && config.peerUrls().equals(PeerUrls.DEFAULT))) {
            return;
        }
        var advertised = String.join(",", config.peerUrls());
        LOG.warning("the member list has the peer URLs " + String.join(",", listedMember.peerUrls())
                + " for this member, but --initial-advertise-peer-urls is " + advertised
                + "; if the member has moved, run 'member update " + MemberId.text(listedMember.id()) + " --peer-urls="
                + advertised + "'"
                + (listedMember.peerUrls().equals(PeerUrls.DEFAULT)
                        ? ". If several hosts were restored without --initial-cluster, restore them again with it"
                        : ""));
    }
}
