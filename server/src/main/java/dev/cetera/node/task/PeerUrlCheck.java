package dev.cetera.node.task;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.config.Clustering;
import dev.cetera.logs.Log;
import dev.cetera.node.spi.MemberConfig;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Warns when a member's advertised peer URLs differ from those in the member list. The flag takes effect only at
/// bootstrap, so after a move the other members, and any that join, still dial the old address. Stateless.
final class PeerUrlCheck {
    private static final Log LOG = Log.of("etcdserver");

    /// The flag's default, which causes no warning because an ordinary restart often omits the bootstrap flags.
    private static final List<String> DEFAULT_URLS = List.of("http://localhost:2380");

    private PeerUrlCheck() {}

    /// Logs a warning if the URLs differ.
    ///
    /// @param listedMember this member's entry in an up-to-date member list
    static void warnIfMoved(MemberConfig config, @Nullable Member listedMember) {
        boolean forceNewCluster = config.clustering().restart() == Clustering.Restart.ALONE;
        if (listedMember == null
                || Set.copyOf(listedMember.peerUrls()).equals(Set.copyOf(config.peerUrls()))
                || (!forceNewCluster && config.peerUrls().equals(DEFAULT_URLS))) {
            return;
        }
        var advertised = String.join(",", config.peerUrls());
        LOG.warning("the member list has the peer URLs " + String.join(",", listedMember.peerUrls())
                + " for this member, but --initial-advertise-peer-urls is " + advertised
                + "; if the member has moved, run 'member update " + MemberId.text(listedMember.id()) + " --peer-urls="
                + advertised + "'");
    }
}
