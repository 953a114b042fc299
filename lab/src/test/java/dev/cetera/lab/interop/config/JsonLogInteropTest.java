package dev.cetera.lab.interop.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The output of a member's process, with the shipped JVM options. Needs root, for a network namespace.
@Tag("interop")
class JsonLogInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    /// Netty warns about such a host when it creates its first channel, which precedes the setup of the log.
    @Test
    void everyLineIsJsonOnAHostWithoutAHardwareAddress() throws Exception {
        var cetera = Program.asShipped();
        var command =
                new ArrayList<>(List.of("unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"));
        command.addAll(cetera.command());
        var member = scope.closing(Member.create(scope.directory(), "m"));

        member.launch(new Program(cetera.name(), command, cetera.environment()), "--initial-cluster-release=3.7");

        Await.await(
                "the member serves",
                Cluster.WAIT_TIMEOUT,
                () -> member.logFrom(0).contains("ready to serve client requests"));
        member.terminate();
        assertThat(member.logFrom(0).lines())
                .allMatch(line ->
                        line.startsWith("{") && JsonParser.parseString(line).isJsonObject());
    }
}
