package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.version.Releases;
import java.util.List;
import org.junit.jupiter.api.Test;

class StartReleaseTest {
    @Test
    void estimateOfADamagedBackendIsTheRecordedReleaseOrElseThatOfANewCluster() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"))) {
            var member = cluster.leader();
            member.stop();
            member.disk.put(member.config.backendFile(), new byte[8192]);
            var withoutFlag = member.config.withSettings(Config.ofFlags().settings());
            assertThat(new StartRelease(member.disk, withoutFlag).estimate().shortText())
                    .isEqualTo("3.6");

            member.disk.delete(member.config.memberDir().resolve("initial-release"));
            assertThat(new StartRelease(member.disk, withoutFlag).estimate()).isEqualTo(Releases.NEWEST);
            assertThat(new StartRelease(member.disk, member.config).estimate().shortText())
                    .isEqualTo("3.6");
        }
    }
}
