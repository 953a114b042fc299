package dev.cetera.lab.differential;

import java.util.List;
import java.util.Set;

/// A replayable history. [ScriptFormat] defines its text form.
///
/// Every subsequence of its steps is also a valid script, because [Replay] skips steps that [Topology] does not allow.
///
/// @param release the release with which the cluster is bootstrapped
/// @param initialMembers the number of initial members
record Script(Release release, int initialMembers, Set<Option> options, List<Step> steps) {
    /// Flags for all members.
    enum Option {
        /// JWTs in place of simple tokens.
        JWT,
        /// A quota that one large put exceeds.
        SMALL_QUOTA,
        /// Members take raft snapshots often, and keep few entries.
        FREQUENT_SNAPSHOTS,
        /// An empty `range_end` is encoded instead of omitted, as some client libraries do.
        EXPLICIT_EMPTY_ENDS
    }

    Script {
        if (initialMembers < 1 || initialMembers > Topology.MAX_MEMBERS) {
            throw new IllegalArgumentException(
                    "founders " + initialMembers + ": expected 1 to " + Topology.MAX_MEMBERS);
        }
        options = Set.copyOf(options);
        steps = List.copyOf(steps);
    }

    Script withSteps(List<Step> newSteps) {
        return new Script(release, initialMembers, options, newSteps);
    }
}
