package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.CommandLine;
import dev.cetera.config.Config;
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

    private BootstrapPermission checkWithFile(String text, String... flags) throws IOException {
        var file = write("etcd.yml", text.replace("ROOT", root.toString()));
        return new BootstrapGuard(file.toString(), false, false, root).check(config(flags));
    }

    private BootstrapPermission checkService(String... flags) {
        return new BootstrapGuard("", true, false, root).check(config(flags));
    }

    @ParameterizedTest
    @ValueSource(strings = {"data/member/wal/0.wal", "data/member/snap/db", "wal/0.wal"})
    void aMemberOfTheIgnoredFilePreventsOnlyABootstrap(String memberFile) throws IOException {
        var text = "data-dir: ROOT/data\nwal-dir: ROOT/wal\n";
        assertThat(checkWithFile(text)).isEqualTo(ALLOWED);

        write(memberFile, "");

        assertThat(refusal(checkWithFile(text)))
                .contains(REFUSAL, "holds a member", "--config-file=" + root.resolve("etcd.yml"));
        assertThat(checkWithFile(text, "--initial-cluster-state=existing")).isEqualTo(ALLOWED);
        write(OWN_DIR + "/member/wal/0.wal", "");
        assertThat(checkWithFile(text)).isEqualTo(ALLOWED);
    }

    @Test
    void anIgnoredFileThatCannotBeCheckedPreventsABootstrapUnlessItIsMissing() throws IOException {
        assertThat(refusal(checkWithFile("name: s1"))).contains(REFUSAL, "no absolute data-dir");
        assertThat(refusal(checkWithFile("data-dir: data"))).contains(REFUSAL, "no absolute data-dir");
        assertThat(refusal(checkWithFile("data-dir: ["))).contains(REFUSAL, "its file cannot be read");
        assertThat(refusal(checkWithFile("data-dir: ROOT/etcd.yml")))
                .contains(REFUSAL, "directory of its file cannot be read");
        assertThat(refusal(new BootstrapGuard(root.toString(), false, false, root).check(config())))
                .contains(REFUSAL, "is a directory");
        assertThat(new BootstrapGuard(root + "/missing.yml", false, false, root).check(config()))
                .isEqualTo(ALLOWED);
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
        assertThat(new BootstrapGuard("", false, false, root).check(config())).isEqualTo(ALLOWED);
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

    /// Reads the arguments as the program does under the drop-in.
    private BootstrapPermission checkUnderDropIn(Map<String, String> variables, String... flags) {
        var environment = new HashMap<>(DROP_IN);
        environment.put("ETCD_DATA_DIR", root.resolve(OWN_DIR).toString());
        environment.putAll(variables);
        var run = (CommandLine.Outcome.Run) CommandLine.read(List.of(flags), environment);
        return BootstrapGuard.of(run.ignoredConfigFile(), environment).check(run.config());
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
    void theProgramExitsWithoutAWalUnlessItLoadsTheFile(boolean autopilot) throws IOException {
        var peerUrl = "http://127.0.0.1:" + LoopbackPorts.freePort();
        var file = write("etcd.yml", """
                data-dir: %s
                listen-client-urls: http://127.0.0.1:0
                advertise-client-urls: http://127.0.0.1:0
                listen-peer-urls: %s
                """.formatted(root.resolve("data"), peerUrl));
        var environment = Map.of("ETCD_CONFIG_FILE", file.toString());
        try (var program = new RunningProgram(List.of("--config-file=" + file), environment)) {
            program.awaitOutput("ready to serve client requests");
        }
        var flags = new ArrayList<>(List.of(FakeMember.arguments(root.resolve(OWN_DIR))));
        flags.addAll(List.of(
                "--autopilot=" + autopilot,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--heartbeat-interval=10",
                "--election-timeout=100"));

        try (var program = new RunningProgram(flags, environment)) {
            program.awaitOutput(" C | etcdmain: " + REFUSAL);
        }

        assertThat(root.resolve(OWN_DIR + "/member/wal")).doesNotExist();
    }
}
