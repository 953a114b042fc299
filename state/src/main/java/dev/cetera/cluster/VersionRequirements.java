package dev.cetera.cluster;

import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;

/// Decides whether another cluster version can hold a cluster's data. It is checked at admission and again at apply
/// time, so the result must depend on replicated state alone. Stateless.
public final class VersionRequirements {
    private VersionRequirements() {}

    /// Returns the reasons why `target` cannot hold the data, each with its remedy.
    ///
    /// @param hasV2Content whether the v2 store has keys, users or roles
    public static List<String> unmet(Membership membership, boolean hasV2Content, Version target) {
        var unmet = new ArrayList<String>();
        // From 3.6 on, v2 content is no longer replicated state: a restart drops it.
        if (Feature.BACKEND_MEMBERSHIP.in(target)
                && !Feature.BACKEND_MEMBERSHIP.in(membership.version())
                && hasV2Content) {
            unmet.add("the v2 store has keys, users or roles, which release " + target.shortText()
                    + " cannot hold; migrate or delete them with ETCDCTL_API=2 ceteractl");
        }
        long learners = membership.members().stream().filter(Member::learner).count();
        int limit = Feature.LEARNERS.in(target) ? 1 : 0;
        if (learners > limit && !Feature.CONFIGURABLE_LEARNER_LIMIT.in(target)) {
            unmet.add("release " + target.shortText() + " allows " + (limit == 0 ? "no learner" : "one learner")
                    + ", and the cluster has " + learners + "; use ceteractl member promote or member remove");
        }
        return unmet;
    }
}
