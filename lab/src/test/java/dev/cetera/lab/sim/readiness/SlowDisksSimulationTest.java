package dev.cetera.lab.sim.readiness;

import static dev.cetera.lab.sim.event.EventQueue.MILLISECOND;
import static dev.cetera.lab.sim.event.EventQueue.SECOND;

import dev.cetera.lab.sim.host.DiskCondition;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.runner.SimCommand;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Whole members elect a leader while the syncs of all of them outlast the election timeout.
class SlowDisksSimulationTest {
    private static final List<DiskCondition> CONDITIONS =
            List.of(DiskCondition.SYNC_1200_MS, DiskCondition.SYNC_2500_MS);

    /// The loss of the leader, in the order in which the seeds draw them.
    private enum Loss {
        KILLED,
        CUT_OFF,
        ALL_RESTART
    }

    @Test
    void aLeaderEmergesAndCommitsWhileAllSyncsAreLong() {
        SimCommand.disableLogging();
        Seeds.forEach(6, SlowDisksSimulationTest::run);
    }

    private static void run(long seed) throws Exception {
        var random = new SplittableRandom(seed);
        int voters = random.nextInt(3) == 0 ? 5 : 3;
        var loss = Loss.values()[Math.floorMod(seed, Loss.values().length)];
        var faults = new ArrayList<FaultState.Fault>();
        for (int member = 0; member < voters; member++) {
            var condition = CONDITIONS.get(random.nextInt(4) == 0 ? 1 : 0);
            faults.addAll(List.of(new FaultState.Wal(member, condition), new FaultState.Backend(member, condition)));
            if (loss == Loss.CUT_OFF && member > 0) {
                faults.add(new FaultState.Link(0, member, FaultState.LinkCondition.CUT));
            }
        }
        try (var cluster =
                new FaultyCluster(new FaultState(voters, 0, faults, FaultState.Load.IDLE, random.nextInt(9)))) {
            cluster.start();
            var before = cluster.voters().getFirst().state().status();
            cluster.injectFaults();
            if (loss == Loss.KILLED) {
                cluster.voters().getFirst().kill();
            } else if (loss == Loss.ALL_RESTART) {
                cluster.voters().forEach(Host::kill);
                for (var host : cluster.voters()) {
                    cluster.runFor(random.nextInt(500) * MILLISECOND);
                    var _ = host.start();
                }
            }
            // Two elections of two syncs each, the waits between them, and the sync of the leader's first entry.
            if (!cluster.runUntil(
                    25 * SECOND,
                    () -> cluster.voters().stream()
                            .anyMatch(host -> host.isLeader()
                                    && host.state().status().term() > before.term()
                                    && host.state().status().commit() > before.commit()))) {
                throw cluster.violation("no leader commits after the loss " + loss);
            }
        }
    }
}
