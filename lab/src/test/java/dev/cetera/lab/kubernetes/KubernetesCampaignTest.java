package dev.cetera.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/// It runs alone, because controllers also lose their leases for lack of CPU time.
@Tag("release")
@Isolated
class KubernetesCampaignTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void controlPlaneSurvivesTheMigrationAndEachFault() throws Exception {
        var _ = Program.asShipped(); // creates the AOT caches
        var tools = new Tools(scope.directory(), Program.repository());

        assertThat(KubernetesCampaign.run(tools, Duration.ZERO, Duration.ZERO)).isEmpty();
    }
}
