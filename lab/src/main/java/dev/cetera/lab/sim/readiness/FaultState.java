package dev.cetera.lab.sim.readiness;

import dev.cetera.lab.sim.host.DiskCondition;
import java.util.List;
import java.util.stream.Stream;

/// A cluster with lasting faults. Member 0 leads when they begin, and the learners follow the voters. Immutable.
///
/// @param faults at most one for each link and disk
/// @param hasPreVote whether the cluster has the latest release with PreVote, or 3.4 without it, as by default
/// @param seed selects the first leader and the order of events
public record FaultState(int voters, int learners, List<Fault> faults, Load load, boolean hasPreVote, long seed) {
    /// Creates a state that has PreVote for two seeds in three.
    public FaultState(int voters, int learners, List<Fault> faults, Load load, long seed) {
        this(voters, learners, faults, load, seed % 3 != 0, seed);
    }

    /// The fault of one link or disk.
    public sealed interface Fault {}

    public record Link(int from, int to, LinkCondition condition) implements Fault {}

    public record Wal(int member, DiskCondition condition) implements Fault {}

    public record Backend(int member, DiskCondition condition) implements Fault {}

    public enum Load {
        IDLE,
        /// A write every five seconds.
        SPARSE,
        /// Five writes a second.
        STEADY
    }

    public enum LinkCondition {
        /// A round trip takes 200 ms more.
        SLOW,
        CUT_ONE_WAY,
        CUT
    }

    DiskCondition wal(int member) {
        return Stream.of(DiskCondition.values())
                .filter(condition -> faults.contains(new Wal(member, condition)))
                .findAny()
                .orElse(DiskCondition.FAST);
    }

    DiskCondition backend(int member) {
        return Stream.of(DiskCondition.values())
                .filter(condition -> faults.contains(new Backend(member, condition)))
                .findAny()
                .orElse(DiskCondition.FAST);
    }

    /// Returns whether a faulty disk gets no client's write, so that neither Cetera nor etcd can observe it.
    boolean hasUnobservableDisk() {
        return load == Load.IDLE && faults.stream().anyMatch(fault -> !(fault instanceof Link));
    }

    /// Returns whether all voters of etcd would be ready, and any could stop.
    boolean isHarmless() {
        return faults.stream().allMatch(fault -> switch (fault) {
            case Link link -> link.condition() == LinkCondition.SLOW;
            case Wal wal -> wal.condition() == DiskCondition.SYNC_400_MS;
            case Backend backend -> backend.condition() == DiskCondition.SYNC_400_MS;
        });
    }
}
