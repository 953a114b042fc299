package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.SelfCheck;
import dev.cetera.ctl.rpc.RpcException;
import java.util.List;

/// Reports the settings that cause an outage later: a listed peer URL that its member does not serve, a leftover
/// `--force-new-cluster`, and a retention that never compacts. Each member checks itself. Stateless.
final class SettingsCheck {
    private SettingsCheck() {}

    static void run(ClusterClient client, List<MemberState> members, Findings findings) throws InterruptedException {
        var checks = ClusterClient.inParallel(members, member -> query(client, member))
                .iterator();
        for (var member : members) {
            var check = checks.next();
            var unserved = check.getUnservedPeerURLsList();
            if (!unserved.isEmpty()) {
                var advertised = check.getAdvertisedPeerURLsList();
                findings.add(
                        Severity.WARNING,
                        Check.PEER_URL,
                        member.name(),
                        "it does not respond at its listed peer URL " + String.join(",", unserved)
                                + ", where other members dial it",
                        advertised.containsAll(unserved)
                                ? "# Check its --listen-peer-urls, --initial-advertise-peer-urls and peer certificate."
                                : "ceteractl member update " + Long.toHexString(member.id()) + " --peer-urls "
                                        + Remedies.quote(String.join(",", advertised)));
            }
            if (check.getForceNewCluster()) {
                findings.add(
                        Severity.WARNING,
                        Check.FORCE_NEW_CLUSTER,
                        member.name(),
                        "it runs with --force-new-cluster, so a start without a quorum would remove the other members",
                        "# Remove the flag from its configuration, and restart it.");
            }
            if (!check.getMisreadRetention().isEmpty()) {
                findings.add(
                        Severity.WARNING,
                        Check.NO_COMPACTION,
                        member.name(),
                        "it never compacts, because its retention of " + check.getMisreadRetention()
                                + " is a duration and its mode is revision",
                        "# Set --auto-compaction-mode=periodic, or give --auto-compaction-retention as a number of"
                                + " revisions.");
            }
        }
    }

    private static SelfCheck query(ClusterClient client, MemberState member) {
        try {
            return client.call(
                            member.endpoint(),
                            ClusterStatusGrpc.getGetMethod(),
                            ClusterStatusRequest.newBuilder().setSelfCheck(true).build())
                    .getSelfCheck();
        } catch (RpcException _) {
            return SelfCheck.getDefaultInstance(); // it is etcd, or other checks report why it does not respond
        }
    }
}
