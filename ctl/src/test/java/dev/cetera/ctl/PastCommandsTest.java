package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.ctl.backup.store.AgeKey;
import dev.cetera.disk.Disk;
import dev.cetera.disk.UnsyncedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `history` and `space` on each kind of source that `--from` takes.
class PastCommandsTest {
    private static final String HISTORY = """
            Revision 6: version 1, 1 B, lease 1f
                c
            Revision 5: deleted
            Revision 4: version 2, 5 B
                a
                b
                c
            Revision 2: version 1, 3 B
                a
                b
            That version created the key.
            """;

    private final ModelCluster cluster = new ModelCluster()
            .txn("app/k=a\nb")
            .txn("/registry/secrets/ns/s=hunter2", "odd\033[2J=x\033[2J\ry\nRevision 9: deleted")
            .txn("app/k=a\nb\nc")
            .txn("-app/k")
            .txn("app/k=c@31");
    private final Path dir;

    PastCommandsTest(@TempDir Path dir) throws IOException {
        this.dir = dir;
        Files.write(dir.resolve("snapshot"), cluster.snapshotBytes(6));
        Files.write(dir.resolve("db"), cluster.backendBytes(6, 0));
        Files.write(dir.resolve("compacted"), cluster.backendBytes(6, 4));
        cluster.backUp(new UnsyncedDisk(Disk.real()), dir.resolve("backup"), 1, 4);
    }

    /// Runs a line in which `@` stands for the directory.
    private CommandResult run(String line) {
        return runCtl(line.replace("@", dir + "/").split(" ", -1));
    }

    private String output(String line) {
        var result = run(line);
        assertThat(result.code()).as(result.err()).isZero();
        return result.out();
    }

    @Test
    void eachKindOfSourceShowsTheSameHistory() throws Exception {
        var key = AgeKey.generate(dir);
        try (var out = Files.newOutputStream(dir.resolve("encrypted"))) {
            key.encryption()
                    .encrypt(plain -> plain.write(cluster.snapshotBytes(6)))
                    .writeTo(out);
        }
        for (var source : List.of("snapshot", "db", "backup", "encrypted --identity=" + key.file())) {
            assertThat(output("history app/k --from=@" + source)).isEqualTo(HISTORY);
            assertThat(output("history app/k --rev=4 --from=@" + source))
                    .isEqualTo(HISTORY.substring(HISTORY.indexOf("Revision 4")));
        }
        assertThat(output("history app/k --from=@backup --to-time=" + ModelCluster.time(5)))
                .startsWith("Revision 5: deleted");
        assertThat(run("space --from=@encrypted").err()).contains("--identity");
    }

    @Test
    void aSourceIsOnlyRead() throws IOException {
        var file = Files.setPosixFilePermissions(dir.resolve("db"), PosixFilePermissions.fromString("r--------"));
        var modified = Files.getLastModifiedTime(file);
        var names = Disk.real().list(dir);
        var result = runCtl(Map.of("TMPDIR", dir.resolve("absent").toString()), "space", "--from=" + file);
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(file).hasBinaryContent(cluster.backendBytes(6, 0));
        assertThat(Files.getLastModifiedTime(file)).isEqualTo(modified);
        assertThat(Disk.real().list(dir)).isEqualTo(names);
    }

    @Test
    void aDiffShowsWhatEachVersionChanged() {
        assertThat(output("history app/k --from=@db --diff --rev=4 --limit=1")).isEqualTo("""
                Revision 4: version 2, 5 B
                      a
                      b
                    + c
                Older versions are left; raise --limit.
                """);
        assertThat(JsonParser.parseString(output("history app/k --from=@db --diff --limit=2 -w json")))
                .isEqualTo(JsonParser.parseString("""
                        {"key": "app/k", "end": "limit", "versions": [
                          {"revision": 6, "version": 1, "bytes": 1, "lease": "1f", "value": "c",
                           "diff": [{"change": "added", "text": "c"}], "diffTruncated": false},
                          {"revision": 5, "deleted": true}]}
                        """));
    }

    @Test
    void aSecretNeedsItsFlagAndControlCharactersAreEscaped() {
        for (var flags : List.of("", " --diff", " -w json", " --diff -w json")) {
            var secret = "history /registry/secrets/ns/s --from=@db" + flags;
            assertThat(output(secret)).doesNotContain("hunter2").containsAnyOf("--secrets", "\"hidden\":true");
            assertThat(output(secret + " --secrets")).contains("hunter2");
            assertThat(output("history odd\033[2J --from=@db" + flags)).doesNotContain("\033", "\r", "\nRevision 9");
        }
        assertThat(output("space --from=@db")).contains("odd\\x1b[2J").doesNotContain("\033");
    }

    @Test
    void spaceCountsLiveKeysAndHistoryApart() {
        assertThat(output("space --from=@snapshot"))
                .contains("Revision 6, never compacted", "History: 23 B in 3 versions\n")
                .containsPattern("app/ \\| +1 \\| +6 B \\| +3 \\| +23 B");
        var report = JsonParser.parseString(output("space --from=@backup --prefix=app/ --rev=4 -w json"));
        assertThat(report.getAsJsonObject().get("keys")).isEqualTo(JsonParser.parseString("""
                [{"key": "app/k", "liveKeys": 1, "liveBytes": 10, "historyVersions": 1, "historyBytes": 8}]
                """));
    }

    @Test
    void aDamagedSourceIsInvalidInput() throws IOException {
        var snapshot = cluster.snapshotBytes(6);
        var flipped = snapshot.clone();
        flipped[flipped.length - 100] ^= 1;
        var withoutPages = cluster.backendBytes(6, 0);
        Arrays.fill(withoutPages, 8192, withoutPages.length, (byte) 0x55);
        var cutHash = Arrays.copyOf(snapshot, snapshot.length - 1);
        for (var bytes : List.of(flipped, withoutPages, cutHash, Arrays.copyOf(snapshot, 8192), new byte[0])) {
            Files.write(dir.resolve("damaged"), bytes);
            for (var command : List.of("space", "history app/k")) {
                var result = run(command + " --from=@damaged");
                assertThat(result.code()).as(result.err()).isEqualTo(3);
                assertThat(result.err()).contains("damaged");
                assertThat(result.out()).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            space                                                    | 128 | snapshot save
            space --from=                                            | 128 | expected a snapshot
            space --from=@absent                                     |   3 | no such file
            space --from=@                                           |   3 | holds no backup
            space --from=@compacted --rev=3                          |   3 | revision 3 is compacted
            space --from=@compacted --rev=7                          |   3 | has revisions 4 to 6
            space --from=@backup --rev=7                             |   3 | is not in the backup
            space --from=@db --to-time=2026-01-01T00:00:00Z          | 128 | require a continuous backup
            space --from=@db --rev=2 --to-revision=3                 | 128 | --rev excludes
            space --from=@db --command-timeout=1ns                   |   1 | raise or omit --command-timeout
            space --from=@db -w fields                               |   4 | output formats
            history app/k --chain=1                                  | 128 | --chain requires --from
            history app --from=@compacted                            |   1 | no version of "app" in revisions 4 to 6
            backup revert --prefix=app/ --from=@backup               | 128 | requires either --to-revision
            """)
    void aRefusalNamesItsCause(String line, int code, String text) {
        var result = run(line);
        assertThat(result.err()).contains(text);
        assertThat(result.code()).isEqualTo(code);
    }
}
