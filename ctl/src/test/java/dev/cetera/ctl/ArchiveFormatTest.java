package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.line;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.backup.ModelCluster;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Restores an encrypted archive of format 2, which `backup run` wrote. Users keep such archives, so these files must
/// never be regenerated. The snapshot has `a=1` and `b=1`; revisions 4 to 6 are `a=2`, the delete of `b`, and `c=1`.
final class ArchiveFormatTest {
    private static Path resource(String name) throws URISyntaxException {
        return Path.of(Objects.requireNonNull(ArchiveFormatTest.class.getResource(name))
                .toURI());
    }

    @ParameterizedTest
    @CsvSource({"--to-revision=3, a=1 b=1", "--to-revision=5, a=2", "--to-latest, a=2 c=1"})
    void itIsRestored(String moment, String keys, @TempDir Path root) throws IOException, URISyntaxException {
        var data = root.resolve("data");

        var result = line(
                "backup",
                "restore",
                moment,
                "--from=" + resource("backup-format-2"),
                "--identity=" + resource("backup-format-2.key"),
                "--data-dir=" + data);

        assertThat(result.code()).as(result.err()).isZero();
        assertThat(ModelCluster.keysIn(data.resolve("member/snap/db")).entrySet())
                .map(key -> key.getKey() + "=" + key.getValue().getValue().toStringUtf8())
                .containsExactly(keys.split(" ", -1));
    }
}
