package dev.cetera.embed;

import dev.cetera.config.Clustering;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.version.Releases;

/// Refuses to bootstrap a cluster of the default release for a member that asks for the v2 API, which that release
/// lacks. A restart or a join is never refused, because it has the release of its cluster. Stateless.
final class V2BootstrapCheck {
    private V2BootstrapCheck() {}

    static BootstrapPermission check(Config config) {
        var settings = config.settings();
        if (!settings.isSet(MemberSetting.ENABLE_V2)
                || !settings.get(MemberSetting.ENABLE_V2)
                || settings.isSet(MemberSetting.INITIAL_CLUSTER_RELEASE)
                || config.clustering().beginning() == Clustering.Beginning.JOIN
                || !DiskMember.isNew(config)) {
            return new BootstrapPermission.Allowed();
        }
        return new BootstrapPermission.Refused("cannot bootstrap a cluster with --enable-v2=true: the default release "
                + Releases.NEWEST.shortText()
                + " has no v2 API; set --initial-cluster-release to 3.3, 3.4 or 3.5, or remove --enable-v2");
    }
}
