package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Member;
import dev.cetera.config.MemberSetting;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Enforces `--max-learners` at startup. Each member checks its own limit when it applies the addition of a learner, so
/// a member with a lower limit than its cluster would reject changes that the others accept. Stateless.
final class LearnerLimit {
    private LearnerLimit() {}

    /// Checks the number of learners.
    ///
    /// @throws StartException if the cluster has more learners than this member allows
    static void check(MemberConfig config, List<Member> members, @Nullable Version clusterVersion)
            throws StartException {
        long limit = config.settings().get(MemberSetting.MAX_LEARNERS);
        long learners = members.stream().filter(Member::learner).count();
        if (Feature.CONFIGURABLE_LEARNER_LIMIT.in(clusterVersion) && learners > limit) {
            throw new StartException("membership: too many learner members in cluster (it has " + learners
                    + ", and --max-learners is " + limit + ")");
        }
    }
}
