package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.Disk;
import dev.cetera.schema.Backend;
import dev.cetera.version.Product;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The command line under the names `etcdctl` and `etcdutl`.
class ProgramTest {
    private static final Map<String, String> ETCDCTL = Map.of("CETERA_PROGRAM", "etcdctl");
    private static final Map<String, String> ETCDUTL = Map.of("CETERA_PROGRAM", "etcdutl");
    private static final String NEWEST_VERSION_LINES =
            " version: " + Releases.NEWEST.text() + "\nAPI version: " + Releases.NEWEST.shortText() + "\n";

    @Test
    void everyNameReportsTheNewestReleaseAndCetera() {
        var lines = NEWEST_VERSION_LINES + Product.versionLine() + "\n";
        for (var argument : List.of("version", "--version")) {
            assertThat(runCtl(argument).out()).isEqualTo("etcdctl" + lines);
            assertThat(runCtl(ETCDCTL, argument).out()).isEqualTo("etcdctl" + lines);
            assertThat(runCtl(ETCDUTL, argument).out()).isEqualTo("etcdutl" + lines);
        }
    }

    @Test
    void aSelectedReleaseHasOnlyItsOwnVersionLines() {
        var environment = Map.of("CETERA_PROGRAM", "etcdctl", "CETERACTL_OUTPUT_RELEASE", "3.3");
        assertThat(runCtl(environment, "version").out()).isEqualTo("etcdctl version: 3.3.27\nAPI version: 3.3\n");
        assertThat(runCtl(environment, "--version").out()).startsWith("etcdctl version: 3.3.27\n");
        assertThat(runCtl("version", "--output-release=latest").out()).isEqualTo("etcdctl" + NEWEST_VERSION_LINES);
    }

    @Test
    void helpAndCompletionUseTheProgramName() {
        assertThat(runCtl(ETCDCTL, "help", "member", "list").out()).contains("\tetcdctl member list");
        assertThat(runCtl(ETCDUTL, "completion", "bash").out())
                .contains("complete -F _etcdutl etcdutl")
                .doesNotContain("--endpoints");
        assertThat(runCtl("help", "member", "list").out()).contains("\tceteractl member list");
    }

    @Test
    void etcdutlHasNoOnlineCommandsOrFlags() {
        assertThat(runCtl(ETCDUTL, "put", "key", "value").err()).contains("unknown command \"put\" for \"etcdutl\"");
        assertThat(runCtl(ETCDUTL, "snapshot", "--help").out())
                .contains("restore")
                .doesNotContain("save");
        assertThat(runCtl(ETCDUTL, "defrag", "--cluster").err()).contains("unknown flag: --cluster");
        assertThat(runCtl(ETCDUTL, "defrag", "--endpoints=x").err()).contains("unknown flag: --endpoints");
        assertThat(runCtl(ETCDUTL, "defrag"))
                .isEqualTo(new CommandResult(1, "", "Error: required flag(s) \"data-dir\" not set\n"));
    }

    @Test
    void etcdutlDoesNotConvertV2Keys() {
        assertThat(runCtl(ETCDUTL, "migrate", "--data-dir=x"))
                .isEqualTo(new CommandResult(1, "", "Error: required flag(s) \"target-version\" not set\n"));
    }

    @Test
    void etcdutlWorksOnFilesAndIgnoresTheVariablesOfEtcdctl(@TempDir Path directory) throws IOException {
        var database = Files.createDirectories(directory.resolve("member/snap")).resolve("db");
        try (var backend = Backend.open(Disk.real(), database)) {
            backend.consistentIndex(7);
            backend.commit();
        }
        var environment = Map.of("CETERA_PROGRAM", "etcdutl", "ETCDCTL_API", "2", "ETCDCTL_WRITE_OUT", "json");
        assertThat(runCtl(environment, "--timeout=1s", "defrag", "--data-dir=" + directory))
                .isEqualTo(new CommandResult(0, "", ""));
        assertThat(runCtl(environment, "snapshot", "status", database.toString()))
                .isEqualTo(runCtl("snapshot", "status", database.toString()))
                .returns(0, CommandResult::code);
    }
}
