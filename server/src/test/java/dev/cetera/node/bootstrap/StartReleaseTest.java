package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.InMemoryCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

class StartReleaseTest {
    @Test
    void estimateOfADamagedBackendIsTheConfiguredRelease() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"))) {
            var member = cluster.leader();
            member.stop();
            member.disk.put(member.config.backendFile(), new byte[6000]);
            assertThat(new StartRelease(member.disk, member.config).estimate().shortText())
                    .isEqualTo("3.6");
        }
    }
}
