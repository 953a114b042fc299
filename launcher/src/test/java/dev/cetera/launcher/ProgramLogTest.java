package dev.cetera.launcher;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.embed.RunningMember;
import dev.cetera.testkit.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProgramLogTest {
    private static final String READY = "ready to serve client requests";

    @TempDir
    private Path dir;

    private RunningProgram start(String... flags) {
        var args = new ArrayList<>(List.of(
                "--data-dir=" + dir.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0"));
        args.addAll(List.of(flags));
        return new RunningProgram(args, Map.of());
    }

    private String startAndGetLog(String... flags) throws IOException {
        try (var program = start(flags)) {
            program.awaitOutput(READY);
            return program.output();
        }
    }

    /// Fails if any line is not JSON.
    private static JsonObject findJsonLine(String log, String message) {
        var lines = log.lines()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .toList();
        return lines.stream()
                .filter(line -> line.get("msg").getAsString().equals(message))
                .findFirst()
                .orElseThrow(() -> new AssertionError(message + " is not in " + log));
    }

    @Test
    void release36LogsJsonFromFirstLineAlsoAfterRestart() throws IOException {
        var log = startAndGetLog("--initial-cluster-release=3.6");
        assertThat(findJsonLine(log, "published local member to cluster through raft")
                        .keySet())
                .containsExactly(
                        "level",
                        "ts",
                        "caller",
                        "msg",
                        "local-member-id",
                        "local-member-attributes",
                        "cluster-id",
                        "publish-timeout");
        assertThat(findJsonLine(log, "set initial cluster version")
                        .get("cluster-version")
                        .getAsString())
                .isEqualTo("3.6");
        assertThat(log).doesNotContain("is deprecated");
        assertThat(findJsonLine(startAndGetLog(), READY).get("level").getAsString())
                .isEqualTo("info");
        assertThat(startAndGetLog("--logger=capnslog")).contains(" I | embed: " + READY);
    }

    @Test
    void aFileUrlNamesTheLogFile() throws IOException {
        try (var program = start("--log-outputs=file://" + dir + "/etcd%20log,stderr")) {
            program.awaitOutput(READY);
        }
        assertThat(dir.resolve("etcd log")).content().contains(READY);
    }

    @Test
    void theVersionAndBothLogFormatsNameTheCommitOfTheBuild() throws IOException {
        var recorded =
                Files.readString(Path.of("target/cetera-commit.properties")).replace("commit=", "");
        var commit = recorded.isEmpty() ? "Not provided" : recorded;

        try (var program = start("--version")) {
            program.awaitOutput("Cetera Version: ");
            assertThat(program.output()).contains("\nGit SHA: " + commit + "\n");
        }
        assertThat(startAndGetLog("--data-dir=" + dir.resolve("text"), "--initial-cluster-release=3.3"))
                .contains("Git SHA: " + commit + "\n");
        var line = findJsonLine(startAndGetLog("--initial-cluster-release=3.7"), "starting an etcd server");
        assertThat(line.get("git-sha").getAsString()).isEqualTo(commit);
    }

    @Test
    void theSettingsInEffectAndDeprecatedFlagsAreLoggedWithEtcdsMessages() throws IOException {
        var log = startAndGetLog(
                "--initial-cluster-release=3.7",
                "--snapshot-catchup-entries=1000",
                "--max-snapshots=10",
                "--v2-deprecation=not-yet");
        assertThat(findJsonLine(log, "starting an etcd server").toString())
                .contains(
                        "\"snapshot-catchup-entries\":1000,",
                        "\"snapshot-count\":10000,",
                        "\"listen-client-urls\":[\"http://127.0.0.1:0\"]",
                        "\"pre-vote\":true",
                        "\"member-initialized\":false",
                        "\"v2-deprecation\":\"write-only\"");
        assertThat(log)
                .contains(
                        "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8",
                        "--v2-deprecation is deprecated and scheduled for removal in v3.8",
                        "for flag -v2-deprecation: invalid value");
    }

    @ParameterizedTest
    @CsvSource({"client, --auto-tls", "peer, --peer-auto-tls"})
    void aRejectedConnectionIsLoggedWithItsEndpoint(String endpoint, String tlsFlag) throws IOException {
        int port = freePort();
        var message = "rejected connection on " + endpoint + " endpoint";
        var listen = "--listen-" + endpoint + "-urls=https://127.0.0.1:" + port;
        try (var program = start("--logger=zap", tlsFlag, listen)) {
            program.awaitOutput(READY);
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.getOutputStream().write('G');
                program.awaitOutput("does not look like a TLS handshake\"}");
                assertThat(findJsonLine(program.output(), message)
                                .get("remote-addr")
                                .getAsString())
                        .isEqualTo("127.0.0.1:" + socket.getLocalPort());
            }
        }
    }

    @Test
    void servedAddressesAndHashChecksAreLoggedWithEtcdsMessages() throws IOException {
        var address = "127.0.0.1:" + freePort();
        try (var program = start(
                "--initial-cluster-release=3.6",
                "--listen-client-urls=http://" + address,
                "--feature-gates=CompactHashCheck=true",
                "--compact-hash-check-time=100ms")) {
            program.awaitOutput("\"msg\":\"finished compaction hash check\"");
            program.awaitOutput("\"msg\":\"serving client traffic insecurely; this is strongly discouraged!\","
                    + "\"address\":\"" + address + "\"");
        }
    }

    @Test
    @Tag("interop")
    void aSentSnapshotIsLoggedWithEtcdsMessages() throws Exception {
        int port = freePort();
        var leaderUrl = "http://127.0.0.1:" + freePort();
        var learnerUrl = "http://127.0.0.1:" + freePort();
        try (var program = start(
                "--initial-cluster-release=3.6",
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--listen-peer-urls=" + leaderUrl,
                "--initial-advertise-peer-urls=" + leaderUrl,
                "--initial-cluster=default=" + leaderUrl,
                "--snapshot-count=1",
                "--snapshot-catchup-entries=1")) {
            program.awaitOutput(READY);
            program.awaitOutput("saved snapshot");
            program.awaitOutput("set initial cluster version");
            var channel = Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create())
                    .build();
            long id;
            try {
                var add = MemberAddRequest.newBuilder().addPeerURLs(learnerUrl).setIsLearner(true);
                id = ClusterGrpc.newBlockingStub(channel)
                        .memberAdd(add.build())
                        .getMember()
                        .getID();
            } finally {
                channel.shutdownNow();
            }
            try (var _ = new RunningMember(
                    dir.resolve("learner"),
                    "--name=learner",
                    "--listen-peer-urls=" + learnerUrl,
                    "--initial-advertise-peer-urls=" + learnerUrl,
                    "--initial-cluster=default=" + leaderUrl + ",learner=" + learnerUrl,
                    "--initial-cluster-state=existing")) {
                for (var verb : List.of("sending", "sent")) {
                    program.awaitOutput("\"msg\":\"" + verb + " database snapshot\",\"remote-peer-id\":\""
                            + Long.toHexString(id) + "\"");
                }
            }
        }
    }

    @Test
    void everyLogOutputGetsLinesAtOrAboveLogLevel() throws IOException {
        var file = Files.writeString(dir.resolve("etcd.log"), "earlier\n");
        try (var program = start(
                "--initial-cluster-release=3.3",
                "--log-outputs=stdout," + file,
                "--log-level=warn",
                "--unsafe-no-fsync")) {
            var warning = " W | etcdserver: --unsafe-no-fsync is set";
            program.awaitOutput(warning);
            Await.await(
                    "the file",
                    Duration.ofSeconds(60),
                    () -> Files.readString(file).contains(warning));
            assertThat(file).content().startsWith("earlier\n").doesNotContain(" I | ");
        }
    }

    @Test
    void anOutputThatCannotBeOpenedPreventsTheStart() throws IOException {
        try (var program = start("--log-outputs=" + dir.resolve("missing/etcd.log"))) {
            program.awaitOutput(" C | etcdmain: --log-outputs: cannot open ");
        }
        assertThat(dir.resolve("data")).doesNotExist();
    }
}
