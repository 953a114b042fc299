package dev.cetera.lab.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `bin/reference`, with shell functions in place of the package managers.
class ReferenceScriptTest {
    @TempDir
    private Path cache;

    @Test
    void installsOnceAndPrintsTheDirectory() throws Exception {
        String directory = cache.resolve("cetera/reference/etcd-3.3.15/bin").toString();
        assertThat(run("micromamba() { mkdir -p \"$5/bin\"; }", "etcd-3.3"))
                .contains("installing")
                .endsWith(directory + "\nexit 0");
        assertThat(run("micromamba() { false; }", "etcd-3.3")).isEqualTo(directory + "\nexit 0");
    }

    @Test
    void aFailedBuildLeavesNothingBehind() throws Exception {
        String failsAtTheSecondProgram = """
                go() { :; }
                nice() { mkdir -p "$(dirname "${*: -2:1}")" && [[ $* != *etcdutl* ]]; }
                """;
        assertThat(run(failsAtTheSecondProgram, "etcdctl-3.7"))
                .contains("could not build go.etcd.io/etcd/etcdutl/v3")
                .endsWith("exit 1");
        try (var files = Files.list(cache.resolve("cetera/reference"))) {
            assertThat(files.filter(Files::isDirectory)).isEmpty();
        }
    }

    @Test
    void errorNamesTheMissingBuildTool() throws Exception {
        String noTools = "command() { false; }";
        assertThat(run(noTools, "etcd-3.6")).contains("needs go on the PATH").endsWith("exit 1");
        assertThat(run(noTools, "kubernetes-server"))
                .contains("needs micromamba, mamba or conda")
                .endsWith("exit 1");
    }

    @Test
    void unknownProgramNameIsRejected() throws Exception {
        assertThat(run("", "etcd-3.8")).contains("unknown name \"etcd-3.8\"").endsWith("exit 1");
    }

    private String run(String functions, String name) throws IOException, InterruptedException {
        String script = Program.repository().resolve("bin/reference").toString();
        var builder = new ProcessBuilder("bash", "-c", functions + "\n. \"$0\"", script, name);
        builder.environment().put("XDG_CACHE_HOME", cache.toString());
        Process process = builder.redirectErrorStream(true).start();
        try (var out = process.getInputStream()) {
            return new String(out.readAllBytes(), StandardCharsets.UTF_8) + "exit " + process.waitFor();
        }
    }
}
