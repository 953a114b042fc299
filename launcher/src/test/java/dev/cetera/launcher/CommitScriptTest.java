package dev.cetera.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs `bin/commit.sh` in a repository of its own.
final class CommitScriptTest {
    private static final String SOURCE = "server/src/main/Old.java";

    @TempDir
    private Path dir;

    private String commit = "";

    @BeforeEach
    void createRepository() throws Exception {
        assumeFalse(run("command -v git || true").isEmpty(), "needs Git");
        Files.copy(
                Path.of("../bin/commit.sh"),
                Files.createDirectory(dir.resolve("bin")).resolve("commit.sh"));
        append("pom.xml");
        append(SOURCE);
        run("git init && git add . && git -c user.name=test -c user.email=test@example.com commit -m first");
        commit = run("git rev-parse HEAD").substring(0, 8);
    }

    @Test
    void filesThatAreNotBuiltAreNoModification() throws Exception {
        append("data/member/snap/db");

        assertThat(run("sh bin/commit.sh")).isEqualTo(commit);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pom.xml", "server/pom.xml", SOURCE, "ctl/src/main/java/New.java", "bin/jvm.sh"})
    void aChangedOrNewInputIsAModification(String file) throws Exception {
        append(file);

        assertThat(run("sh bin/commit.sh")).isEqualTo(commit + "-modified");
    }

    @Test
    void aLinkedWorktreeHasItsOwnState() throws Exception {
        append(SOURCE);
        run("git worktree add --detach linked");

        assertThat(run("sh linked/bin/commit.sh")).isEqualTo(commit);
    }

    @Test
    void aCopyInsideAnotherRepositoryHasNoCommit() throws Exception {
        assertThat(run("mkdir copy && cp -R bin copy && sh copy/bin/commit.sh")).isEmpty();
    }

    @Test
    void aCheckoutWhoseChangesAreUnknownHasNoCommit() throws Exception {
        Files.writeString(dir.resolve(".git/index"), "damaged");

        assertThat(run("sh bin/commit.sh")).isEmpty();
    }

    private void append(String file) throws Exception {
        run("mkdir -p $(dirname " + file + ") && echo line >>" + file);
    }

    private String run(String command) throws Exception {
        var builder =
                new ProcessBuilder("sh", "-c", command).directory(dir.toFile()).redirectErrorStream(true);
        // Neither the user's configuration nor the variables of a Git hook may apply.
        builder.environment().keySet().removeIf(name -> !name.equals("PATH"));
        var process = builder.start();
        try (var in = process.getInputStream()) {
            var output = new String(in.readAllBytes(), UTF_8).strip();
            assertThat(process.waitFor()).as("%s", output).isZero();
            return output;
        }
    }
}
