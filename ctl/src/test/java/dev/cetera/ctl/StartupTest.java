package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What happens at the start of a `ceteractl` process.
class StartupTest {
    private static ProcessBuilder ceteractl(String jvmOption, String line) {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var classPath = System.getProperty("java.class.path");
        var command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", jvmOption, "-cp", classPath));
        command.add(Main.class.getName());
        command.addAll(List.of(line.split(" ")));
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
        return builder;
    }

    private static String output(Process process) {
        return process.inputReader().lines().collect(Collectors.joining("\n"));
    }

    private static ServerSocket silentServer() throws IOException {
        var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        server.setSoTimeout(60_000);
        return server;
    }

    /// Every run builds the whole command table, so its static fields must not reach what only a command needs.
    @Test
    void theCommandTableInitializesNoTransportStorageOrServerClass() throws Exception {
        var log = output(ceteractl("-Xlog:class+init", "version").start());
        assertThat(log.lines().filter(line -> line.contains(" Initializing '")))
                .anyMatch(line -> line.contains("'dev/cetera/ctl/command/Commands'"))
                .noneMatch(line -> line.matches(
                        ".*'(io/grpc|com/google/gson|java/net/http|com/sun/net|dev/cetera/(bolt|wal|mvcc))/.*"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock name", "elect name proposal"})
    void aSignalWhileConnectingCancelsTheCommand(String command) throws Exception {
        try (var server = silentServer()) {
            var line = command + " --user=u:p --dial-timeout=1m --endpoints=127.0.0.1:" + server.getLocalPort();
            var process = ceteractl("--enable-native-access=ALL-UNNAMED", line).start();
            try (var _ = server.accept()) {
                assertThat(process.toHandle().destroy()).isTrue();
                assertThat(output(process)).endsWith("Error: context canceled");
                assertThat(process.waitFor()).isEqualTo(2);
            } finally {
                process.destroyForcibly();
            }
        }
    }
}
