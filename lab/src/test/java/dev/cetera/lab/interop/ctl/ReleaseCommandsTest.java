package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The output and the refusals of `ceteractl cluster upgrade` and `downgrade`, against an embedded member.
class ReleaseCommandsTest {
    @AutoClose
    private Cetera member;

    private CommandLines commands;

    @BeforeEach
    void startMember(@TempDir Path directory) throws Exception {
        var config = Config.ofFlags(
                "--name=only",
                "--initial-cluster-release=3.3",
                "--data-dir=" + directory.resolve("data"),
                "--bcrypt-cost=4",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0");
        member = Cetera.start(config, cause -> System.err.println("the member stopped: " + cause));
        member.awaitServing(60_000);
        commands = new CommandLines(
                "http://127.0.0.1:" + member.clientAddresses().getFirst().getPort(), directory);
    }

    private Result run(String arguments) {
        return commands.ceteractl(Line.of("--command-timeout=30s --dial-timeout=30s " + arguments));
    }

    private String assertSucceeds(String arguments) {
        var result = run(arguments);
        assertThat(result.code()).as("%s", result).isZero();
        return result.out();
    }

    private void assertFails(String arguments, int code, String message) {
        var result = run(arguments);
        assertThat(result.code()).as("%s", result).isEqualTo(code);
        assertThat(result.out() + result.err()).contains(message);
    }

    @Test
    void invalidOrDryRunUpgradeKeepsTheClusterVersion() {
        assertFails("cluster upgrade", 128, "exactly one release is needed: expected 3.3 to 3.7, or latest");
        assertFails("cluster downgrade 3.2", 128, "unsupported release \"3.2\"");
        assertFails("cluster upgrade 3.6 -w json", 4, "json not supported");
        assertFails(
                "cluster downgrade 3.6", 1, "nothing was changed: the cluster version is 3.3, so 3.6 is an upgrade");
        assertThat(assertSucceeds("cluster upgrade latest --dry-run")).endsWith("""
                Cluster version 3.3, target 3.7.
                  only: Cetera as 3.3.27, changes online
                Next step: set the cluster version to 3.7. Nothing was changed.
                """);
        assertThat(assertSucceeds("endpoint status")).contains(" 3.3.27,");

        assertThat(assertSucceeds("cluster upgrade 3.6")).contains("Step: set the cluster version to 3.6.");
        assertThat(assertSucceeds("endpoint status")).contains(" 3.6.18,");
        assertThat(assertSucceeds("cluster upgrade 3.6"))
                .doesNotContain("Step")
                .endsWith("The cluster presents release 3.6.\n");
    }

    @Test
    void v2KeysPreventAnUpgradeAbove35() {
        var result = commands.ceteractl(
                Map.of("ETCDCTL_API", "2"), Line.of("--no-sync --timeout=30s --total-timeout=30s set /key value"));
        assertThat(result.code()).as("%s", result).isZero();
        assertFails("cluster upgrade 3.6", 1, "nothing was changed");
        assertThat(assertSucceeds("cluster upgrade 3.5")).contains("Warning: the v2 store has keys");
        // The doctor can no longer see the keys, but the member can.
        assertFails("cluster upgrade 3.6", 1, "nothing was changed: the v2 store has keys");
        assertThat(assertSucceeds("endpoint status")).contains(" 3.5.37,");
    }

    @Test
    void withAuthenticationOnlyRootMayChangeTheRelease() {
        assertSucceeds("user add root:secret");
        assertSucceeds("user add reader:secret");
        assertSucceeds("auth enable");
        assertFails("cluster upgrade 3.7", 1, "user name is empty");
        assertFails("--user=reader:secret cluster upgrade 3.7", 1, "permission denied");
        assertThat(assertSucceeds("endpoint status")).contains(" 3.3.27,");
        assertSucceeds("--user=root:secret cluster upgrade 3.7");
        assertSucceeds("--user=root:secret cluster downgrade 3.4");
        assertThat(assertSucceeds("--user=root:secret endpoint status")).contains(" 3.4.45,");
    }
}
