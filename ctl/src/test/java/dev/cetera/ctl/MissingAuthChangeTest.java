package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.backup.AuthChange.Kind;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.ModelBackup;
import dev.cetera.ctl.backup.ModelBackup.Format;
import dev.cetera.disk.Disk;
import dev.cetera.disk.UnsyncedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The offline `backup` commands after a change of the auth state that a snapshot lacks.
final class MissingAuthChangeTest {
    private final Path root;
    private int restores;

    MissingAuthChangeTest(@TempDir Path root) {
        this.root = root;
    }

    private String warningsOf(String arguments) {
        var line = new ArrayList<>(List.of(("backup " + arguments).split(" ", -1)));
        line.add("--from=" + root.resolve("backup"));
        if (arguments.startsWith("restore")) {
            line.add("--data-dir=" + root.resolve("data" + ++restores));
        }
        var result = CommandResult.runCtl(line.toArray(String[]::new));
        assertThat(result.code()).as(result.err()).isZero();
        return result.err();
    }

    @ParameterizedTest
    @EnumSource
    void restoreAndVerifyNameAChangeUntilASnapshotHasIt(Format format) throws IOException {
        try (var backup = new ModelBackup(format, new UnsyncedDisk(Disk.real()), root)) {
            backup.start(Gap.NONE, 1, 1).snapshot().write(1).authChange(Kind.CHANGED);
            backup.write(1).authChange(Kind.ENABLED).write(1);

            for (var command : List.of("restore --to-latest", "verify", "verify --to-latest")) {
                assertThat(warningsOf(command))
                        .contains("users or roles were changed", "authentication was enabled", "admits anyone");
            }
            assertThat(warningsOf("restore --to-revision=1")).doesNotContain("the recorder saw");
            assertThat(warningsOf("restore --to-revision=2"))
                    .contains("users or roles")
                    .doesNotContain("authentication");

            backup.snapshot();
            assertThat(warningsOf("restore --to-latest") + warningsOf("verify")).doesNotContain("the recorder saw");
            assertThat(warningsOf("restore --to-revision=3")).contains("authentication was enabled");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aChangeExpiresWithTheLastSnapshotThatLacksIt(Format format) throws IOException {
        try (var backup = new ModelBackup(format, new UnsyncedDisk(Disk.real()), root)) {
            backup.start(Gap.NONE, 1, 1).snapshot().authChange(Kind.CHANGED).write(1);
            backup.snapshot().authChange(Kind.ENABLED).expire();

            assertThat(backup.catalog().authChanges())
                    .extracting(change -> change.kind())
                    .containsExactly(Kind.ENABLED);
        }
    }
}
