package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Network;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class FaultClusterTest {
    private static final Program EXITS_AT_ONCE = new Program("ends", List.of("false"), Map.of());

    @TempDir
    private Path directory = Path.of("");

    @Test
    void injectedFaultsDoNotMaskAnUnexpectedMemberExit() throws Exception {
        try (var cluster = Cluster.of(directory, 1);
                var network = new Network();
                var leaderMonitor = LeaderMonitor.start(cluster.members());
                var eventLog = new EventLog(directory.resolve("events.txt"), 0, _ -> {})) {
            Member member = cluster.member(0);
            var faultCluster = new FaultCluster(
                    cluster, network, leaderMonitor, eventLog, new Random(1), Map.of(member, EXITS_AT_ONCE), 0);
            member.launch(EXITS_AT_ONCE);
            assertThat(member.awaitExit()).isEqualTo(1);
            assertThatThrownBy(() -> faultCluster.kill(member)).hasMessageStartingWith("m1 ended by itself with 1");
            assertThatThrownBy(() -> faultCluster.stop(member)).hasMessageStartingWith("m1 ended by itself with 1");
            assertThatThrownBy(faultCluster::restartIfDown).hasMessageStartingWith("m1 ended by itself with 1");

            faultCluster.allowExit(member);
            faultCluster.kill(member);
            faultCluster.restartIfDown();
            assertThat(member.awaitExit()).isEqualTo(1);
            assertThatThrownBy(faultCluster::restartIfDown).hasMessageStartingWith("m1 ended by itself with 1");
        }
    }
}
