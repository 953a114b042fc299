package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The periodic garbage collection of a member with the shipped JVM options.
@Tag("interop")
class PeriodicCollectionInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void collectionsRepeatAndAreConcurrent() throws IOException {
        var program =
                Program.asShipped().withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Dcetera.gc.interval=1 -Xlog:gc"));
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(program));
        var member = cluster.member(0);
        cluster.eventually(
                "three collections have started",
                () -> member.logFrom(0)
                                .lines()
                                .filter(line -> line.contains("System.gc()"))
                                .count()
                        >= 3);
        assertThat(member.logFrom(0)).contains("Concurrent Mark Cycle").doesNotContain("Pause Full");
    }
}
