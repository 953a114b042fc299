package dev.cetera.lab.interop.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs the checks of `lab/reference/etcd-3.7/go-client`, which uses etcd's newest Go client, against Cetera.
@Tag("interop")
class GoClientInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void theNewestGoClientPassesItsChecks() throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "m1"))
                .start(MixedCluster.CETERA, "--initial-cluster-release=latest");
        String client = ReferencePrograms.path("go-client", "go-client").toString();

        assertThat(Tools.run(List.of(client, member.endpoint()))).endsWith("ok maintenance\n");
    }
}
