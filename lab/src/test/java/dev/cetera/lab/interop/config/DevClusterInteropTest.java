package dev.cetera.lab.interop.config;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `cetera dev`, as its documentation describes it.
@Tag("interop")
class DevClusterInteropTest {
    private static final Pattern MEMBER_LINE = Pattern.compile("(?m)^s\\d: .* process (\\d+), data (\\S+),");

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    @Tag("release")
    void devClusterRestartsAKilledMemberAndCleansUpOnExit() throws Exception {
        int port = freePorts(4);
        var output = scope.directory().resolve("dev.out");
        var dev = start(output, "--members=2", "--port=" + port);
        try {
            awaitOutput(output, "ETCDCTL_ENDPOINTS=http://127.0.0.1:" + port + ",http://127.0.0.1:" + (port + 2));
            var ctl = new Ceteractl(List.of("--endpoints=127.0.0.1:" + port, "--command-timeout=20s"));
            assertThat(ctl.runOk("cluster status")).contains("s1", "s2", "has a quorum");
            var members =
                    MEMBER_LINE.matcher(Files.readString(output)).results().toList();
            assertThat(members).hasSize(2);

            var secondOutput = scope.directory().resolve("second.out");
            assertThat(start(secondOutput, "--members=1", "--port=" + port).waitFor())
                    .isEqualTo(1);
            assertThat(secondOutput).content().contains("choose another --port");

            ProcessHandle.of(Long.parseLong(members.getLast().group(1)))
                    .orElseThrow()
                    .destroyForcibly();
            awaitOutput(output, "s2 exited with code 137, and restarts");
            Await.await("a put succeeds", WAIT_TIMEOUT, () -> ctl.run("put k v").code() == 0);

            var children = dev.children().toList();
            dev.destroy();
            assertThat(dev.waitFor()).isEqualTo(143);
            assertThat(children).hasSize(2).noneMatch(ProcessHandle::isAlive);
            assertThat(Path.of(members.getFirst().group(2))).doesNotExist();
        } finally {
            dev.descendants().forEach(ProcessHandle::destroyForcibly);
            dev.destroyForcibly();
        }
    }

    @Test
    void devClusterWithTlsPrintsClientCertificateVariables() throws Exception {
        var output = scope.directory().resolve("dev.out");
        var dataDirFlag = "--data-dir=" + scope.directory().resolve("data");
        var port = "--port=" + freePorts(2);
        var dev = start(output, "--tls", "--members=1", port, dataDirFlag);
        try {
            awaitOutput(output, "Press Ctrl-C");
            var flags = Pattern.compile("ETCDCTL_(\\w+)=(\\S+)")
                    .matcher(Files.readString(output))
                    .results()
                    .map(variable -> "--" + variable.group(1).toLowerCase(Locale.ROOT) + "=" + variable.group(2));
            assertThat(new Ceteractl(flags.toList())
                            .withFlags("--command-timeout=20s")
                            .runOk("cluster status"))
                    .contains("https://", "USES CA");
            dev.destroy();
            dev.waitFor();

            assertThat(start(output, "--members=1", port, dataDirFlag).waitFor())
                    .isEqualTo(1);
            assertThat(output).content().contains("was created with --tls");
        } finally {
            dev.descendants().forEach(ProcessHandle::destroyForcibly);
            dev.destroyForcibly();
        }
    }

    private static Process start(Path output, String... flags) throws IOException {
        var program = Program.underTest();
        var command = new ArrayList<>(program.command());
        command.add("dev");
        command.addAll(List.of(flags));
        var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(program.environment());
        return builder.start();
    }

    private static void awaitOutput(Path output, String text) {
        Await.await(text, WAIT_TIMEOUT, () -> Files.readString(output).contains(text));
    }

    /// Returns the first of `count` consecutive free ports.
    private static int freePorts(int count) throws IOException {
        int first = 0;
        int next = 0;
        while (next - first < count) {
            try (var socket = LoopbackPorts.reserve()) {
                first = socket.getLocalPort() == next ? first : socket.getLocalPort();
                next = socket.getLocalPort() + 1;
            }
        }
        return first;
    }
}
