package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.ModelBackup;
import dev.cetera.ctl.backup.ModelBackup.Format;
import dev.cetera.disk.Disk;
import dev.cetera.disk.UnsyncedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// The offline `backup` commands after a cluster has lost its data.
final class KeptChainCommandsTest {
    private final Path root;
    private int restores;

    KeptChainCommandsTest(@TempDir Path root) {
        this.root = root;
    }

    /// Returns a backup whose chain 1 ends at revision 5, and whose chain 2 has begun at revision 1.
    private ModelBackup afterAnAccident(Format format) throws IOException {
        var backup = new ModelBackup(format, new UnsyncedDisk(Disk.real()), root);
        return backup.start(Gap.NONE, 1, 1)
                .snapshot()
                .write(2)
                .snapshot()
                .write(2)
                .start(Gap.OTHER_CLUSTER, 2, 1);
    }

    private CommandResult run(String arguments) {
        var line = new ArrayList<>(List.of(("backup " + arguments).split(" ", -1)));
        line.add("--from=" + root.resolve("backup"));
        if (arguments.startsWith("restore")) {
            line.add("--data-dir=" + root.resolve("data" + ++restores));
        }
        return runCtl(line.toArray(String[]::new));
    }

    private void assertLatestIsRefused(String... texts) {
        for (var command : List.of("restore", "verify")) {
            var result = run(command + " --to-latest");
            assertThat(result.code()).isEqualTo(3);
            assertThat(result.err()).contains(texts);
        }
        assertThat(root.resolve("data" + restores)).doesNotExist();
    }

    private void assertRestores(String flags, int chain, long revision) {
        var restore = run("restore --to-latest" + flags);
        assertThat(restore.out()).as(restore.err()).contains("as of revision " + revision + " of chain " + chain);
        var verify = run("verify --to-latest" + flags);
        assertThat(verify.code()).as(verify.err()).isZero();
        assertThat(verify.out()).startsWith("chain " + chain + ": ok");
    }

    @ParameterizedTest
    @EnumSource
    void theLatestStateNeedsAChoiceUntilTheOldChainIsReleased(Format format) throws IOException {
        try (var backup = afterAnAccident(format)) {
            assertLatestIsRefused("chain 2 began at a lower revision (1)", "--chain 1 (1 key at revision 5, ");
            backup.snapshot().write(8).snapshot().write(1).write(1).expire();
            assertLatestIsRefused("--chain 1 (", "--chain 2 (1 key at revision 11, ", "'backup release --chain 1'");
            assertRestores(" --chain=1", 1, 5);
            assertRestores(" --chain=2", 2, 11);
            assertThat(run("list").err()).contains("chain 1 (1 key at revision 5, ", "is kept, because chain 2 began");
            assertThat(run("list -w json").out()).containsOnlyOnce("\"kept\"").contains(",\"kept\":true},{\"chain\":2");
            var verifyAll = run("verify");
            assertThat(verifyAll.code()).isZero();
            assertThat(verifyAll.err()).startsWith("Warning: --to-latest is refused");

            var plan = run("release --chain=1 --dry-run");
            assertThat(plan.code()).isZero();
            assertThat(plan.out()).contains("Releasing chain 1 (1 key at", "--to-latest then restores chain 2 (");
            var unconfirmed = run("release --chain=1");
            assertThat(unconfirmed.code()).isEqualTo(1);
            assertThat(unconfirmed.out()).startsWith(plan.out());
            assertThat(backup.expire().ranges()).containsExactly("1: 3-5", "2: 9-11");

            assertThat(run("release --chain=1 --yes").out()).isEqualTo(plan.out() + "Released chain 1.\n");
            assertThat(run("release --chain=1")).isEqualTo(new CommandResult(0, "Chain 1 is already released.\n", ""));
            assertRestores("", 2, 11);
            assertThat(run("list").err()).isEmpty();
            assertThat(backup.expire().ranges()).containsExactly("2: 9-11");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aRestoreEndsTheDoubtButARecoveryOfTheEmptyClusterDoesNot(Format format) throws IOException {
        try (var backup = afterAnAccident(format)) {
            backup.snapshot().start(Gap.COMPACTED, 2, 1_000_000_001).snapshot().expire();
            assertLatestIsRefused("--chain 1 (", "--chain 3 (");

            backup.start(Gap.OTHER_CLUSTER, 3, 3_000_000_000L);
            assertLatestIsRefused("--chain 1 (");
            backup.snapshot().expire();
            assertRestores("", 4, 3_000_000_000L);
            assertThat(run("restore --to-latest").err()).contains("chain 1 (", "is kept");
        }
    }

    @Test
    void aSecondAccidentOffersEachKeptChain() throws IOException {
        try (var backup = afterAnAccident(Format.DIRECTORY)) {
            backup.snapshot()
                    .write(1)
                    .start(Gap.REVISION_DECREASED, 2, 1)
                    .snapshot()
                    .expire();
            assertLatestIsRefused("--chain 1 (", "--chain 2 (", "--chain 3 (");

            assertThat(run("release --chain=2 --yes").out()).contains("--to-latest is then still refused");
            backup.expire();
            assertLatestIsRefused("--chain 1 (", "--chain 3 (");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "release --yes, 128, requires --chain",
        "release --yes --chain=2, 3, chain 2 is not kept; the kept chains are: 1",
        "release --yes --chain=4294967297, 3, is not kept",
        "release --yes --chain=1 -w json, 4, not supported",
        "verify --chain=3, 3, no restorable chain 3"
    })
    void badInputReleasesNothing(String arguments, int code, String message) throws IOException {
        try (var backup = afterAnAccident(Format.DIRECTORY).snapshot()) {
            var result = run(arguments);
            assertThat(result.err()).contains(message);
            assertThat(result.code()).isEqualTo(code);
            assertThat(backup.catalog().markers()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "5, '', 2000000005",
        "900000000, '', 2900000000",
        "5, ' --bump-revision=1000000000', 2000000000",
        "5, ' --bump-revision=100', 200"
    })
    void aDefaultRestorePassesARecoveryThatWasNotRecorded(long revision, String flag, long raised) throws IOException {
        try (var backup = new ModelBackup(Format.DIRECTORY, new UnsyncedDisk(Disk.real()), root)) {
            backup.start(Gap.NONE, 1, revision).snapshot();

            assertThat(run("restore --to-latest" + flag).out()).contains("starts at revision " + raised + ",");
        }
    }

    @Test
    void aDefaultRestorePassesARecordedRestore() throws IOException {
        try (var backup = new ModelBackup(Format.DIRECTORY, new UnsyncedDisk(Disk.real()), root)) {
            backup.start(Gap.NONE, 1, 5).snapshot();
            backup.start(Gap.OTHER_CLUSTER, 2, 2_000_000_005).snapshot();

            assertThat(run("restore --to-revision=5").out()).contains("starts at revision 4000000000,");
        }
    }
}
