package dev.cetera.config;

/// How a member joins and checks its cluster. Immutable.
///
/// @param beginning          how a member without data starts
/// @param restart            how a member with data starts
/// @param caution            whether membership changes that could lose the quorum are rejected
/// @param preVote            whether Raft's pre-vote phase runs before a candidate increments its term
/// @param initialCheck       whether the member compares its KV hash with its peers' before it serves clients
/// @param checkIntervalNanos the interval of the leader's corruption checks; 0 disables them
public record Clustering(
        Beginning beginning,
        Restart restart,
        Caution caution,
        boolean preVote,
        boolean initialCheck,
        long checkIntervalNanos) {
    /// How a member without data starts: `--initial-cluster-state`.
    public enum Beginning {
        /// Bootstraps a new cluster.
        FOUND,
        /// Joins a running cluster that has already added this member, and fetches its ID from the other members.
        JOIN
    }

    /// How a member with data starts: `--force-new-cluster`.
    public enum Restart {
        /// Keeps the stored membership.
        AS_MEMBER,
        /// Removes all other members and continues as a cluster of one.
        ALONE
    }

    /// How membership changes are checked before they are proposed: `--strict-reconfig-check`.
    public enum Caution {
        /// Rejects changes that could lose the quorum.
        STRICT,
        /// Skips the quorum check.
        NONE
    }

    /// A new cluster, normal restarts, strict reconfiguration checks, no pre-vote and no corruption checks.
    public static final Clustering DEFAULTS =
            new Clustering(Beginning.FOUND, Restart.AS_MEMBER, Caution.STRICT, false, false, 0);

    /// Returns a copy with another [#beginning].
    public Clustering withBeginning(Beginning value) {
        return new Clustering(value, restart, caution, preVote, initialCheck, checkIntervalNanos);
    }

    /// Returns a copy with another [#restart].
    public Clustering withRestart(Restart value) {
        return new Clustering(beginning, value, caution, preVote, initialCheck, checkIntervalNanos);
    }

    /// Returns a copy with another [#caution].
    public Clustering withCaution(Caution value) {
        return new Clustering(beginning, restart, value, preVote, initialCheck, checkIntervalNanos);
    }

    /// Returns a copy with pre-vote enabled or disabled.
    public Clustering withPreVote(boolean enabled) {
        return new Clustering(beginning, restart, caution, enabled, initialCheck, checkIntervalNanos);
    }

    /// Returns a copy with another [#initialCheck] and [#checkIntervalNanos].
    public Clustering withChecks(boolean checkAtStartup, long intervalNanos) {
        return new Clustering(beginning, restart, caution, preVote, checkAtStartup, intervalNanos);
    }
}
