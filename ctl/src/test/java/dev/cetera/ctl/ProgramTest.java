package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.line;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.Disk;
import dev.cetera.schema.Backend;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The command line under the names `etcdctl` and `etcdutl`.
class ProgramTest {
    private static final Map<String, String> ETCDCTL = Map.of("CETERA_PROGRAM", "etcdctl");
    private static final Map<String, String> ETCDUTL = Map.of("CETERA_PROGRAM", "etcdutl");
    private static final String NEWEST =
            " version: " + Releases.NEWEST.text() + "\nAPI version: " + Releases.NEWEST.shortText() + "\n";

    @Test
    void bothReportTheNewestRelease() {
        assertThat(line(ETCDCTL, "version").out()).isEqualTo("etcdctl" + NEWEST);
        assertThat(line(ETCDUTL, "version").out()).isEqualTo("etcdutl" + NEWEST);
        assertThat(line(ETCDUTL, "--version").out()).startsWith("etcdutl" + NEWEST + "Cetera Version: ");
        assertThat(line("--version").out()).startsWith("etcdctl version: 3.3.27\nAPI version: 3.3\nCetera Version: ");
    }

    @Test
    void etcdctlStillTakesAnOutputRelease() {
        var older = Map.of("CETERA_PROGRAM", "etcdctl", "CETERACTL_OUTPUT_RELEASE", "3.5");
        assertThat(line(older, "version").out()).startsWith("etcdctl version: 3.5.");
    }

    @Test
    void helpAndCompletionUseTheName() {
        assertThat(line(ETCDCTL, "help", "member", "list").out()).contains("\tetcdctl member list");
        assertThat(line(ETCDUTL, "completion", "bash").out())
                .contains("complete -F _etcdutl etcdutl")
                .doesNotContain("--endpoints");
        assertThat(line("help", "member", "list").out()).contains("\tceteractl member list");
    }

    @Test
    void etcdutlHasNoWayToContactACluster() {
        assertThat(line(ETCDUTL, "put", "key", "value").err()).contains("unknown command \"put\" for \"etcdutl\"");
        assertThat(line(ETCDUTL, "snapshot", "--help").out())
                .contains("restore")
                .doesNotContain("save");
        assertThat(line(ETCDUTL, "defrag", "--cluster").err()).contains("unknown flag: --cluster");
        assertThat(line(ETCDUTL, "defrag", "--endpoints=x").err()).contains("unknown flag: --endpoints");
        assertThat(line(ETCDUTL, "defrag"))
                .isEqualTo(new CommandResult(1, "", "Error: required flag(s) \"data-dir\" not set\n"));
    }

    @Test
    void etcdutlDoesNotConvertV2Keys() {
        assertThat(line(ETCDUTL, "migrate", "--data-dir=x"))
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
        assertThat(line(environment, "--timeout=1s", "defrag", "--data-dir=" + directory))
                .isEqualTo(new CommandResult(0, "", ""));
        assertThat(line(environment, "snapshot", "status", database.toString()))
                .isEqualTo(line("--output-release=latest", "snapshot", "status", database.toString()))
                .returns(0, CommandResult::code);
    }
}
