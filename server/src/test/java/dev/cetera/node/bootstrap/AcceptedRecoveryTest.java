package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.recovery.RecoveryFiles;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AcceptedRecoveryTest {
    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.7"})
    void actsOnceAfterACrashAtAnyDiskOperation(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a", "b", "c"))) {
            var survivor = cluster.leader();
            survivor.put("key", "value");
            cluster.advanceTime(200);
            cluster.partition(survivor);
            survivor.put("key", "uncommitted");
            survivor.runBatches();
            accept(survivor);
            cluster.members.values().forEach(InMemoryCluster.TestMember::kill);
            var accepted = survivor.disk.copy();
            survivor.start();
            long operations = survivor.disk.operations();
            assertThat(operations).isGreaterThan(20);

            for (long operation = 1; operation <= operations; operation++) {
                var disk = accepted.copy();
                disk.failAt(operation, Fault.CRASH);
                survivor.disk = disk;
                try {
                    survivor.start();
                } catch (SimulatedCrash _) {
                    // the injected crash
                }
                for (var remains : List.of(disk.crash(), disk.crash(), disk.kill())) {
                    survivor.disk = remains;
                    survivor.start();
                    cluster.awaitReady();
                    var view = survivor.engine().machine().store().view();
                    assertThat(List.of(view.revision(), view.compactRevision()))
                            .as("crash at %d", operation)
                            .containsOnly(1002L);
                    assertThat(survivor.get("key")).isEqualTo("value");
                    assertThat(survivor.state().confState().voters()).containsExactly(survivor.id());
                    assertThat(remains.exists(survivor.config.memberDir().resolve(RecoveryFiles.ACCEPTED)))
                            .isFalse();
                }
            }
        }
    }

    @Test
    void isAbandonedIfAQuorumHasCommittedSince() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var member = cluster.follower();
            accept(member);
            cluster.leader().put("key", "value");
            cluster.advanceTime(200);
            member.stop();
            member.start();
            cluster.awaitReady();
            assertThat(member.state().confState().voters()).hasSize(3);
            assertThat(member.engine().machine().store().view().revision()).isEqualTo(2);
        }
    }

    private static void accept(InMemoryCluster.TestMember member) throws Exception {
        new AcceptedRecovery(member.state().status().commit(), 1000).write(member.disk, member.config.memberDir());
    }
}
