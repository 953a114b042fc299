package dev.cetera.lab.sim.readiness;

import dev.cetera.lab.sim.host.DiskCondition;
import dev.cetera.lab.sim.readiness.FaultState.Link;
import dev.cetera.lab.sim.readiness.FaultState.LinkCondition;
import dev.cetera.lab.sim.readiness.FaultState.Load;
import java.util.List;
import java.util.stream.IntStream;

/// What `/health` of etcd reports in a state, and whether its leader stays. `HealthInteropTest` and `ProbesInteropTest`
/// check the rules of `/health` for disks on etcd 3.7. A slow backend, and syncs of 1.2 s under a steady load, count as
/// a pass, although etcd's result varies. Immutable.
public record EtcdHealth(FaultState state) {
    /// Returns whether a member with such a WAL passes.
    public static boolean acceptsWal(DiskCondition wal, Load load) {
        return switch (wal) {
            case FAST, SYNC_400_MS, SYNC_1200_MS -> true;
            case SYNC_2500_MS -> load != Load.STEADY;
            case SYNC_6_S, HUNG, FULL -> false;
        };
    }

    private boolean acceptsDisks(int member) {
        return acceptsWal(state.wal(member), state.load())
                && state.backend(member) != DiskCondition.HUNG
                && state.backend(member) != DiskCondition.FULL;
    }

    private boolean isCut(int one, int other) {
        return state.faults().stream()
                .anyMatch(fault -> fault instanceof Link(int from, int to, var condition)
                        && condition != LinkCondition.SLOW
                        && ((from == one && to == other) || (from == other && to == one)));
    }

    private IntStream voters() {
        return IntStream.range(0, state.voters());
    }

    /// Returns the voters that pass under this leader.
    private List<Integer> healthyUnder(int leader) {
        var healthy = voters().filter(id -> acceptsDisks(id) && !isCut(leader, id))
                .boxed()
                .toList();
        return healthy.contains(leader) && healthy.size() > state.voters() / 2 ? healthy : List.of();
    }

    /// Returns whether a quorum passes under some leader, so that no supervisor restarts it.
    boolean keepsWrites() {
        return voters().anyMatch(leader -> !healthyUnder(leader).isEmpty());
    }

    /// Returns whether the first leader stays, because it and a quorum that it reaches exchange heartbeats in time.
    /// A member whose WAL is full does not count: any entry ends its process.
    boolean keepsLeader() {
        var prompt = voters().filter(
                        id -> !isCut(0, id) && !delaysHeartbeats(id) && state.wal(id) != DiskCondition.FULL)
                .boxed()
                .toList();
        return prompt.contains(0) && prompt.size() > state.voters() / 2;
    }

    /// A member of etcd handles no heartbeat while it waits for a disk, which an idle one never does.
    private boolean delaysHeartbeats(int member) {
        return state.load() != Load.IDLE && !(isPrompt(state.wal(member)) && isPrompt(state.backend(member)));
    }

    static boolean isPrompt(DiskCondition disk) {
        return disk == DiskCondition.FAST || disk == DiskCondition.SYNC_400_MS;
    }

    /// Returns whether the first leader stays, and has a quorum for a write.
    boolean commitsUnderFirstLeader() {
        return keepsLeader() && !healthyUnder(0).isEmpty();
    }

    /// Returns the voters that pass; none if that depends on where the leadership moves, or if a backend is so
    /// slow that about half of etcd's probes time out.
    List<Integer> healthyVoters() {
        boolean hasCut = voters().anyMatch(one -> voters().anyMatch(other -> isCut(one, other)));
        boolean timesOutOften =
                state.load() == Load.STEADY && voters().anyMatch(id -> state.backend(id) == DiskCondition.SYNC_6_S);
        boolean mayMove = state.wal(0) != DiskCondition.FAST
                || state.backend(0) != DiskCondition.FAST
                || IntStream.range(0, state.voters() + state.learners()).anyMatch(id -> isCut(0, id));
        return (hasCut && mayMove) || timesOutOften ? List.of() : healthyUnder(0);
    }

    /// Returns whether three voters have one fault, with which one of them fails.
    boolean reportsSingleFault() {
        return state.voters() == 3
                && state.faults().size() == 1
                && !state.hasUnobservableDisk()
                && healthyUnder(0).size() < 3;
    }
}
