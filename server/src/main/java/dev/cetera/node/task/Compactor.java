package dev.cetera.node.task;

import dev.cetera.config.Retention;
import org.jspecify.annotations.Nullable;

/// The policy that decides when to compact and to which revision. At most one compaction is in progress.
///
/// Confined to the scheduler thread, except [#succeeded] and [#failed], which any thread may call.
public sealed interface Compactor permits PeriodicCompactor, RevisionCompactor {
    /// Whether this member is the one that compacts.
    enum Role {
        /// The leader, which proposes compactions.
        ACTIVE,
        /// A non-leader, which only samples revisions in case it becomes the leader.
        PASSIVE
    }

    /// Checks whether a compaction is due. Called on every tick.
    ///
    /// @param nowNanos the monotonic time
    /// @param revision the current revision
    /// @return the revision to compact to, or 0 if no compaction is due
    long dueRevision(long nowNanos, long revision, Role role);

    /// Records that the compaction returned by [#dueRevision] succeeded or had already happened.
    void succeeded();

    /// Records that the compaction returned by [#dueRevision] failed.
    void failed();

    /// Returns the retention as it appears in log messages: `retention: 1h0m0s` or `retention: 1000 revisions`.
    String retention();

    /// Returns the delay before a failed compaction is retried, in nanoseconds.
    long retryNanos();

    /// Returns the compactor for a retention setting, or null if all history is kept.
    static @Nullable Compactor of(Retention retention, long nowNanos) {
        return switch (retention) {
            case Retention.All() -> null;
            case Retention.Period(long nanos) -> new PeriodicCompactor(nanos, nowNanos);
            case Retention.Revisions(long count) -> new RevisionCompactor(count, nowNanos);
        };
    }
}
