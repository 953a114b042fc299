package dev.cetera.launcher;

import static dev.cetera.launcher.FakeMember.arguments;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.embed.NodeFactory;
import dev.cetera.node.RemovedException;
import dev.cetera.version.Releases;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.logging.LogManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MainTest {
    @TempDir
    private Path dir;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    /// The server replaces the logging configuration of the process, which later tests need.
    @AfterEach
    void restoreLogging() throws IOException {
        LogManager.getLogManager().readConfiguration();
    }

    private int run(NodeFactory factory, String... args) {
        return new Main(
                        factory,
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8))
                .run(List.of(args), Map.of());
    }

    private String err() {
        return err.toString(StandardCharsets.UTF_8);
    }

    private static NodeFactory failingFactory(String message) {
        return (_, _, _, _) -> {
            throw new IOException(message);
        };
    }

    @Test
    void unknownFlagPrintsUsageAndExitsWith2() {
        assertThat(run(new FakeMember(), "--nosuch")).isEqualTo(2);
        assertThat(err()).startsWith("flag provided but not defined: -nosuch\nusage: ");
    }

    @Test
    void invalidConfigLogsErrorAndExitsWith1() {
        assertThat(run(new FakeMember(), "--listen-client-urls=http://127.0.0.1:1"))
                .isEqualTo(1);
        assertThat(err().lines())
                .hasSize(2)
                .first()
                .asString()
                .matches("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{6} E \\| etcdmain: error verifying flags, "
                        + "--advertise-client-urls is required when --listen-client-urls is set explicitly. "
                        + "See 'etcd --help'\\.");
    }

    @Test
    void theVersionGoesToStandardOutput() {
        assertThat(run(new FakeMember(), "--version")).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).startsWith("etcd Version: " + Releases.NEWEST.text() + "\n");
        assertThat(err()).isEmpty();
    }

    @Test
    void startFailureIsLoggedAsCriticalAndExitsWith1() {
        assertThat(run(failingFactory("disk is on fire"), arguments(dir))).isEqualTo(1);
        assertThat(err())
                .contains(" I | etcdmain: etcd Version: 3.3.27\n")
                .containsPattern(" I \\| etcdmain: heap of at most \\d+ MiB; CETERA_JAVA_OPTS=-Xmx")
                .contains(" I | embed: listening for peers on http://127.0.0.1:0\n")
                .contains(" I | embed: listening for client requests on 127.0.0.1:0\n")
                .contains(" I | etcdserver: name = s1\n")
                .contains(" I | etcdserver: initial cluster = s1=http://127.0.0.1:0\n")
                .endsWith(" C | etcdmain: disk is on fire\n");
    }

    @Test
    void existingDataDirIsLoggedAsAlreadyInitialized() throws Exception {
        Files.createDirectories(dir.resolve("member/wal"));
        Files.createFile(dir.resolve("member/wal/0.wal"));
        run(failingFactory("stop here"), arguments(dir));
        assertThat(err())
                .contains(
                        " N | etcdmain: the server is already initialized as member before, starting as etcd member...\n")
                .doesNotContain("initial cluster = ");
    }

    @Test
    void addressInUseIsLoggedAsCriticalAndExitsWith1() throws Exception {
        try (var occupiedSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var address = "127.0.0.1:" + occupiedSocket.getLocalPort();
            var args = arguments(dir);
            args[2] = "--listen-client-urls=http://" + address;
            assertThat(run(new FakeMember(), args)).isEqualTo(1);
            assertThat(err()).endsWith(" C | etcdmain: listen tcp " + address + ": bind: address already in use\n");
        }
    }

    @Test
    void fatalErrorExitsWith1WithoutClosingMember() {
        var member = new FakeMember();
        NodeFactory fatalErrorFactory = (_, _, _, onExit) -> {
            onExit.accept(new IOException("sync failed"));
            return member;
        };
        assertThat(run(fatalErrorFactory, arguments(dir))).isEqualTo(1);
        assertThat(err()).contains(" C | etcdmain: sync failed\n");
        assertThat(member.closed).isFalse();
        member.close();
    }

    @Test
    void removedMemberShutsDownGracefullyAndExitsWith0() {
        var member = new FakeMember();
        NodeFactory removingFactory = (_, _, _, onExit) -> {
            onExit.accept(new RemovedException());
            return member;
        };
        assertThat(run(removingFactory, arguments(dir))).isZero();
        assertThat(err()).doesNotContain(" C | ");
        assertThat(member.leadershipTransferred).isTrue();
        assertThat(member.closed).isTrue();
    }
}
