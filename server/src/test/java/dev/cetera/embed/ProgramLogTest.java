package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

    private String logOfStart(String... flags) throws IOException {
        try (var program = start(flags)) {
            program.awaitOutput(READY);
            return program.output();
        }
    }

    /// Fails if any line is not JSON.
    private static JsonObject line(String log, String message) {
        var lines = log.lines()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .toList();
        return lines.stream()
                .filter(line -> line.get("msg").getAsString().equals(message))
                .findFirst()
                .orElseThrow(() -> new AssertionError(message + " is not in " + log));
    }

    @Test
    void theLogOfALaterReleaseIsJsonFromItsFirstLineAlsoAfterARestart() throws IOException {
        var log = logOfStart("--initial-cluster-release=3.6");
        assertThat(line(log, "published local member to cluster through raft").keySet())
                .containsExactly(
                        "level",
                        "ts",
                        "caller",
                        "msg",
                        "local-member-id",
                        "local-member-attributes",
                        "cluster-id",
                        "publish-timeout");
        assertThat(line(log, "set initial cluster version")
                        .get("cluster-version")
                        .getAsString())
                .isEqualTo("3.6");
        assertThat(line(logOfStart(), READY).get("level").getAsString()).isEqualTo("info");
        assertThat(logOfStart("--logger=capnslog")).contains(" I | embed: " + READY);
    }

    @Test
    void everyOutputGetsTheLinesFromTheLevelUp() throws IOException {
        var file = Files.writeString(dir.resolve("etcd.log"), "earlier\n");
        try (var program = start("--log-outputs=stdout," + file, "--log-level=warn", "--unsafe-no-fsync")) {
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
