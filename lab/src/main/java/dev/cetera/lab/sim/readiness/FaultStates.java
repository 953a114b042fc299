package dev.cetera.lab.sim.readiness;

import dev.cetera.lab.sim.host.DiskCondition;
import dev.cetera.lab.sim.readiness.FaultState.Fault;
import dev.cetera.lab.sim.readiness.FaultState.Link;
import dev.cetera.lab.sim.readiness.FaultState.LinkCondition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Generates the states of [ReadinessSimulation]. A *component* is a link or a disk, given as the list of its possible
/// faults. Stateless.
public final class FaultStates {
    private static final List<DiskCondition> DISK_FAULTS = Stream.of(DiskCondition.values())
            .filter(condition -> condition != DiskCondition.FAST)
            .toList();

    private FaultStates() {}

    /// Returns every state of three voters with at most `maxFaults` faults, and those in which the disks of both
    /// followers, or of all members, are equal. Each idle state comes with and without PreVote, and the others
    /// have it.
    public static List<FaultState> ofThreeVoters(int maxFaults) {
        var combinations = new ArrayList<List<Fault>>(List.of(List.of()));
        for (var component : components(3)) {
            for (var others : List.copyOf(combinations)) {
                if (others.size() < maxFaults) {
                    component.forEach(fault -> combinations.add(
                            Stream.concat(others.stream(), Stream.of(fault)).toList()));
                }
            }
        }
        for (var condition : DISK_FAULTS) {
            for (var members : List.of(List.of(1, 2), List.of(0, 1, 2))) {
                combinations.add(members.stream()
                        .<Fault>flatMap(member -> Stream.of(
                                new FaultState.Wal(member, condition), new FaultState.Backend(member, condition)))
                        .toList());
            }
        }
        var states = new ArrayList<FaultState>();
        long seed = 0;
        for (var faults : combinations) {
            states.add(new FaultState(3, 0, faults, FaultState.Load.IDLE, false, seed));
            for (var load : FaultState.Load.values()) {
                states.add(new FaultState(3, 0, faults, load, true, seed++));
            }
        }
        return states;
    }

    /// Returns a state of three or five voters, with or without a learner, that has up to five faults.
    public static FaultState sample(long seed) {
        var random = new SplittableRandom(seed);
        int voters = random.nextInt(3) == 0 ? 3 : 5;
        int learners = random.nextInt(3) == 0 ? 1 : 0;
        var components = components(voters + learners);
        Collections.shuffle(components, random);
        var faults = components.subList(0, 1 + random.nextInt(5)).stream()
                .map(component -> component.get(random.nextInt(component.size())))
                .toList();
        return new FaultState(
                voters, learners, faults, random.nextInt(4) != 0 ? FaultState.Load.STEADY : FaultState.Load.IDLE, seed);
    }

    private static List<List<Fault>> components(int members) {
        var components = new ArrayList<List<Fault>>();
        for (int i = 0; i < members; i++) {
            int member = i;
            components.add(DISK_FAULTS.stream()
                    .<Fault>map(fault -> new FaultState.Wal(member, fault))
                    .toList());
            components.add(DISK_FAULTS.stream()
                    .<Fault>map(fault -> new FaultState.Backend(member, fault))
                    .toList());
            for (int peer = 0; peer < member; peer++) {
                components.add(List.of(
                        new Link(peer, member, LinkCondition.SLOW),
                        new Link(peer, member, LinkCondition.CUT),
                        new Link(peer, member, LinkCondition.CUT_ONE_WAY),
                        new Link(member, peer, LinkCondition.CUT_ONE_WAY)));
            }
        }
        return components;
    }
}
