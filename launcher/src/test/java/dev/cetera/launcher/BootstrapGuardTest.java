package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.CommandLine;
import dev.cetera.config.Config;
import dev.cetera.config.IgnoredDirectory;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BootstrapGuardTest {
    private static final String REFUSAL = "refusing to bootstrap an empty cluster";
    private static final BootstrapPermission ALLOWED = new BootstrapPermission.Allowed();
    private static final String OWN_DIR = "var/lib/cetera/default";
    private static final Map<String, String> DROP_IN = Map.of("CETERA_PROGRAM", "etcd", "CETERA_DROP_IN", "true");

    @TempDir
    private Path root;

    private Path write(String path, String text) throws IOException {
        Files.createDirectories(root.resolve(path).getParent());
        return Files.writeString(root.resolve(path), text);
    }

    private Config config(String... flags) {
        return Config.ofFlags(Stream.concat(Stream.of("--data-dir=" + root.resolve(OWN_DIR)), Stream.of(flags))
                .toArray(String[]::new));
    }

    private static String refusal(BootstrapPermission permission) {
        assertThat(permission).isInstanceOf(BootstrapPermission.Refused.class);
        return ((BootstrapPermission.Refused) permission).message();
    }

    /// Reads the arguments as the program does.
    private static BootstrapPermission check(Map<String, String> environment, String... flags) {
        var run = (CommandLine.Outcome.Run) CommandLine.read(List.of(flags), environment);
        return BootstrapGuard.of(run.ignoredDirectories(), environment).check(run.config());
    }

    private BootstrapPermission checkService(String... flags) {
        return new BootstrapGuard(List.of(), true, false, root).check(config(flags));
    }

    @ParameterizedTest
    @ValueSource(strings = {"data/member/wal/0.wal", "data/member/snap/db"})
    void aMemberThatTheFileOfTheVariableHidesPreventsOnlyABootstrap(String memberFile) throws IOException {
        var settings = "data-dir: " + root.resolve(OWN_DIR) + "\n";
        var file = write("etcd.yml", settings).toString();
        var variable = Map.of("ETCD_CONFIG_FILE", file);
        var data = root.resolve("data").toString();
        assertThat(check(variable, "--data-dir=" + data)).isEqualTo(ALLOWED);

        write(memberFile, "");

        assertThat(refusal(check(variable, "--data-dir=" + data)))
                .contains(REFUSAL, data + " holds a member", "unset ETCD_CONFIG_FILE", "--config-file");
        assertThat(refusal(check(Map.of("ETCD_CONFIG_FILE", file, "ETCD_DATA_DIR", data))))
                .contains(REFUSAL);
        assertThat(check(variable)).isEqualTo(ALLOWED);
        assertThat(check(variable, "--data-dir=" + data, "--config-file=" + file))
                .isEqualTo(ALLOWED);
        write("etcd.yml", "data-dir: " + data);
        assertThat(check(variable, "--data-dir=" + data)).isEqualTo(ALLOWED);
        write("etcd.yml", settings + "initial-cluster-state: existing");
        assertThat(check(variable, "--data-dir=" + data)).isEqualTo(ALLOWED);
        write("etcd.yml", settings);
        write(OWN_DIR + "/member/wal/0.wal", "");
        assertThat(check(variable, "--data-dir=" + data)).isEqualTo(ALLOWED);
    }

    @Test
    void theFileOfTheVariableAlsoHidesTheDefaultDirectory() throws IOException {
        var variable = Map.of(
                "ETCD_CONFIG_FILE",
                write("etcd.yml", "data-dir: " + root.resolve(OWN_DIR)).toString());
        write("a.etcd/member/wal/0.wal", "");

        assertThat(refusal(check(variable, "--name=" + root.resolve("a")))).contains("a.etcd holds a member");
        assertThat(check(variable, "--name=" + root.resolve("b"))).isEqualTo(ALLOWED);
        assertThat(((CommandLine.Outcome.Run) CommandLine.read(List.of(), variable)).ignoredDirectories())
                .extracting(IgnoredDirectory::path)
                .contains("default.etcd");
    }

    /// Returns `--config-file` for a file that selects a new directory by the member's name.
    private String fileFlag(String settings) throws IOException {
        return "--config-file=" + write("etcd.yml", "name: " + root.resolve("new") + "\n" + settings);
    }

    @Test
    void aMemberThatTheFileOfTheFlagHidesPreventsABootstrapUnlessTheFileHasADirectory() throws IOException {
        var data = root.resolve("a.etcd").toString();
        var flags = List.of("--data-dir=" + data, "--name=" + root.resolve("a"), "--wal-dir=" + data + "/member/wal");
        for (var flag : flags) {
            assertThat(check(Map.of(), fileFlag(""), flag)).isEqualTo(ALLOWED);
        }

        write("a.etcd/member/wal/0.wal", "");

        for (var flag : flags) {
            assertThat(refusal(check(Map.of(), fileFlag(""), flag)))
                    .contains(REFUSAL, data, flag.substring(0, flag.indexOf('=')) + " is ignored", "set data-dir in ");
            assertThat(check(Map.of(), fileFlag("data-dir: " + root.resolve(OWN_DIR)), flag))
                    .isEqualTo(ALLOWED);
            assertThat(check(Map.of(), fileFlag("initial-cluster-state: existing"), flag))
                    .isEqualTo(ALLOWED);
        }
        assertThat(refusal(check(Map.of("ETCD_DATA_DIR", data), fileFlag("")))).contains("ETCD_DATA_DIR is ignored");
        assertThat(((CommandLine.Outcome.Run) CommandLine.read(List.of(fileFlag("")), Map.of())).ignoredDirectories())
                .isEmpty();
        write("new.etcd/member/wal/0.wal", "");
        assertThat(check(Map.of(), fileFlag(""), flags.getFirst())).isEqualTo(ALLOWED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"data_dir", "dataDir", "data-dri", "data-directory", "ETCD_DATA_DIR", "member:\n  data-dir"})
    void aMemberThatAMisspelledKeyNamesPreventsABootstrap(String key) throws IOException {
        var setting = key + ": " + root.resolve("data") + "\n";
        assertThat(check(Map.of(), fileFlag(setting))).isEqualTo(ALLOWED);

        write("data/member/snap/db", "");

        assertThat(refusal(check(Map.of(), fileFlag(setting)))).contains("data holds a member", "misspelled");
        assertThat(check(Map.of(), fileFlag(setting + "data-dir: " + root.resolve(OWN_DIR))))
                .isEqualTo(ALLOWED);
        assertThat(check(Map.of(), fileFlag("backup-dir: " + root.resolve("data"))))
                .isEqualTo(ALLOWED);
    }

    @Test
    void aMemberThatAMisspelledVariableNamesPreventsABootstrap() throws IOException {
        write("data/member/snap/db", "");
        var variable = Map.of("ETCD_DATADIR", root.resolve("data").toString());

        assertThat(refusal(check(variable, "--name=" + root.resolve("new"))))
                .contains("ETCD_DATADIR", "set --data-dir");
        assertThat(check(variable, "--data-dir=" + root.resolve(OWN_DIR))).isEqualTo(ALLOWED);
    }

    @Test
    void anExplicitV2ApiPreventsOnlyABootstrapWithoutARelease() throws IOException {
        var data = Map.of("ETCD_DATA_DIR", root.resolve(OWN_DIR).toString());
        var file = write("etcd.yml", "enable-v2: true\ndata-dir: " + root.resolve(OWN_DIR));

        assertThat(refusal(check(data, "--enable-v2"))).contains("--initial-cluster-release");
        assertThat(refusal(check(Map.of(), "--config-file=" + file))).contains("--initial-cluster-release");
        assertThat(refusal(checkService("--enable-v2"))).contains("--initial-cluster-release");

        assertThat(check(data)).isEqualTo(ALLOWED);
        assertThat(check(data, "--enable-v2=false")).isEqualTo(ALLOWED);
        assertThat(check(data, "--enable-v2", "--initial-cluster-state=existing"))
                .isEqualTo(ALLOWED);
        for (var release : List.of("3.3", "3.5", "latest")) {
            assertThat(check(data, "--enable-v2", "--initial-cluster-release=" + release))
                    .isEqualTo(ALLOWED);
        }
        write(OWN_DIR + "/member/wal/0.wal", "");
        assertThat(check(data, "--enable-v2")).isEqualTo(ALLOWED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "etc/default/cetera.rpmsave",
                "var/lib/cetera/member/wal/0.wal",
                "var/lib/cetera/s1/member/snap/db",
                "var/lib/cetera/production/s1/member/wal/0.wal",
                "srv/cetera/s1/member/wal/0.wal",
                "etc/systemd/system/multi-user.target.wants/etcd.service"
            })
    void aTraceOfAnotherClusterPreventsOnlyABootstrapOfTheService(String file) throws IOException {
        write("var/lib/cetera/lost+found/member/snap/db", "");
        write("etc/systemd/system/cetera.service.d/data.conf", "[Service]\nReadWritePaths=/missing -/srv/cetera\n");
        write("srv/other/member/snap/db", "");
        write("var/lib/cetera/backups/snapshot.db", "");
        write(OWN_DIR + "/member/snap/db", "");
        assertThat(checkService()).isEqualTo(ALLOWED);

        write(file, "");

        assertThat(refusal(checkService())).contains(REFUSAL, "CETERA_CHECK_HOST=false");
        assertThat(new BootstrapGuard(List.of(), false, false, root).check(config()))
                .isEqualTo(ALLOWED);
        assertThat(checkService("--initial-cluster-state=existing")).isEqualTo(ALLOWED);
        assertThat(checkService("--autopilot", "--join=http://127.0.0.1:1")).isEqualTo(ALLOWED);
        write(OWN_DIR + "/member/wal/0.wal", "");
        assertThat(checkService()).isEqualTo(ALLOWED);
    }

    @Test
    void theServiceMayBootstrapOnAnotherPortOrBesideAMaskedEtcd() throws IOException {
        write("etc/systemd/system/multi-user.target.wants/etcd.service", "");
        assertThat(checkService(
                        "--listen-client-urls=http://localhost:2479", "--advertise-client-urls=http://localhost:2479"))
                .isEqualTo(ALLOWED);

        Files.createSymbolicLink(root.resolve("etc/systemd/system/etcd.service"), Path.of("/dev/null"));
        assertThat(checkService()).isEqualTo(ALLOWED);
    }

    private BootstrapPermission checkUnderDropIn(Map<String, String> variables, String... flags) {
        var environment = new HashMap<>(DROP_IN);
        environment.put("ETCD_DATA_DIR", root.resolve(OWN_DIR).toString());
        environment.putAll(variables);
        return check(environment, flags);
    }

    @Test
    void aMovedUnitBootstrapsOnlyIfItSetsTheInitialRelease() throws IOException {
        var settings = "data-dir: " + root.resolve(OWN_DIR) + "\n";
        var file = "--config-file=" + write("etcd.yml", settings);
        var variable = Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.5");

        assertThat(refusal(checkUnderDropIn(Map.of())))
                .contains(REFUSAL, root.resolve(OWN_DIR) + " holds no member", "Find its data")
                .contains("ETCD_INITIAL_CLUSTER_RELEASE", "for one start");
        assertThat(refusal(checkUnderDropIn(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", ""))))
                .contains(REFUSAL);
        assertThat(refusal(checkUnderDropIn(Map.of(), "--force-new-cluster"))).contains(REFUSAL);
        assertThat(refusal(checkUnderDropIn(Map.of(), file))).contains(REFUSAL);

        assertThat(checkUnderDropIn(variable)).isEqualTo(ALLOWED);
        assertThat(checkUnderDropIn(variable, file)).isEqualTo(ALLOWED);
        assertThat(checkUnderDropIn(Map.of(), "--initial-cluster-release=3.3")).isEqualTo(ALLOWED);
        write("etcd.yml", settings + "initial-cluster-release: 3.4\n");
        assertThat(checkUnderDropIn(Map.of(), file)).isEqualTo(ALLOWED);
    }

    @Test
    void aMovedUnitRestartsJoinsAndPrintsItsVersion() throws IOException {
        assertThat(checkUnderDropIn(Map.of(), "--initial-cluster-state=existing"))
                .isEqualTo(ALLOWED);
        assertThat(((CommandLine.Outcome.Print) CommandLine.read(List.of("--version"), DROP_IN)).out())
                .startsWith("etcd Version: 3.3.");
        write(OWN_DIR + "/member/wal/0.wal", "");
        assertThat(checkUnderDropIn(Map.of())).isEqualTo(ALLOWED);
        assertThat(refusal(checkUnderDropIn(Map.of(), "--wal-dir=" + root.resolve("unmounted"))))
                .contains(root.resolve("unmounted") + " holds no member");
    }

    @Test
    void theRefusalReachesStandardErrorAlthoughTheLogIsAFile() throws IOException {
        var flags = new ArrayList<>(List.of(FakeMember.arguments(root.resolve(OWN_DIR))));
        flags.removeIf(flag -> flag.startsWith("--initial-cluster-release"));
        flags.addAll(List.of("--logger=zap", "--log-outputs=" + root.resolve("etcd.log")));

        try (var program = new RunningProgram(flags, DROP_IN)) {
            program.awaitOutput(REFUSAL);
        }

        assertThat(root.resolve("etcd.log")).content().contains(REFUSAL);
        assertThat(root.resolve(OWN_DIR)).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theProgramExitsWithoutAWalIfTheFileHidesItsMember(boolean autopilot) throws IOException {
        var file = write("etcd.yml", """
                data-dir: %s
                listen-client-urls: http://127.0.0.1:0
                advertise-client-urls: http://127.0.0.1:0
                listen-peer-urls: %2$s
                initial-advertise-peer-urls: %2$s
                initial-cluster: default=%2$s
                heartbeat-interval: 10
                election-timeout: 100
                autopilot: %3$s
                """.formatted(
                        root.resolve(OWN_DIR), "http://127.0.0.1:" + LoopbackPorts.freePort(), autopilot));
        var environment = Map.of("ETCD_CONFIG_FILE", file.toString());
        write("data/member/wal/0.wal", "");

        try (var program = new RunningProgram(List.of("--data-dir=" + root.resolve("data")), environment)) {
            program.awaitOutput(REFUSAL);
        }
        assertThat(root.resolve(OWN_DIR + "/member/wal")).doesNotExist();

        try (var program = new RunningProgram(List.of(), environment)) {
            program.awaitOutput("ready to serve client requests");
        }
        assertThat(root.resolve(OWN_DIR + "/member/wal")).isNotEmptyDirectory();
    }
}
