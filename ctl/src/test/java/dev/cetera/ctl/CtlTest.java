package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Parsing, help and error reporting, which need no cluster.
class CtlTest {
    @Test
    void unknownCommandSuggestsSimilarOnes() {
        var commandResult = runCtl("l");
        assertThat(commandResult.code()).isEqualTo(1);
        assertThat(commandResult.err()).startsWith("""
                Error: unknown command "l" for "ceteractl"

                Did you mean this?
                \tdel
                \tlease
                \tlock

                Run 'ceteractl --help' for usage.
                """);
    }

    @Test
    void aSubcommandIsSuggestedWithItsGroup() {
        assertThat(runCtl("doctor").err()).contains("Did you mean this?\n\tcluster doctor\n");
        assertThat(runCtl("member", "lst").err()).isEqualTo("Did you mean this?\n\tmember list\n");
    }

    @Test
    void unknownFlagIsReportedBeforeAndAfterTheHelp() {
        var commandResult = runCtl("get", "--nosuch");
        assertThat(commandResult.code()).isEqualTo(1);
        assertThat(commandResult.err()).isEqualTo("Error: unknown flag: --nosuch\n\nError: unknown flag: --nosuch\n");
        assertThat(commandResult.out()).startsWith("NAME:\n\tget - Reads a key or a range of keys\n");
    }

    @Test
    void aValueThatStartsWithADashIsNotEchoed() {
        for (var value : new String[] {"-s3cret", "-----BEGIN s3cret", "-- s3cret"}) {
            assertThat(runCtl("put", "k", value).err())
                    .contains("put -- before")
                    .doesNotContain("3cret");
        }
        assertThat(runCtl("put", "k", "v", "--leas=1").err()).contains("unknown flag: --leas");
    }

    private static void assertFails(int code, String error, String... arguments) {
        assertThat(runCtl(arguments)).isEqualTo(new CommandResult(code, "", "Error: " + error + "\n"));
    }

    @Test
    void badArgumentsExitWith128AndBadFlagValuesWith4() {
        assertFails(128, "range command needs arguments.", "get", "--output-release=3.3");
        assertFails(128, "get command needs one argument as key and an optional argument as range_end", "get");
        assertFails(4, "unsupported output format", "get", "a", "-w", "bogus");
        assertFails(4, "bad sort order up", "get", "a", "--order=up");
        assertFails(4, "unknown load option zz", "check", "perf", "--load=zz");
        assertFails(128, "make-mirror takes one destination argument", "make-mirror");
        assertFails(
                128,
                "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one",
                "make-mirror",
                "a",
                "--dest-prefix=b",
                "--no-dest-prefix");
    }

    @Test
    void missingTlsFilesFailBeforeConnecting(@TempDir Path directory) throws IOException {
        var file = Files.writeString(directory.resolve("pem"), "").toString();
        assertFails(128, "KeyFile and CertFile must both be present[key: , cert: c]", "get", "a", "--cert=c");
        assertFails(128, "empty string is passed to --cacert option", "get", "a", "--cacert=");
        assertFails(128, "open nosuch: no such file or directory", "get", "a", "--cacert=nosuch");
        assertFails(128, "open nosuch: no such file or directory", "get", "a", "--cert=" + file, "--key=nosuch");
    }

    @Test
    void emptyEndpointListFails() {
        assertFails(2, "etcdclient: no available endpoints", "get", "a", "--endpoints=");
        assertThat(runCtl(Map.of("ETCDCTL_ENDPOINTS", "\"\","), "get", "a").err())
                .contains("no available endpoints");
    }

    @Test
    void aMalformedEndpointBesideOthersIsReportedAndFailsItsOwnCheck() throws IOException {
        var result = runCtl("endpoint", "health", "--endpoints=a:," + closedEndpoint(), "--command-timeout=100ms");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.err())
                .startsWith("Warning: endpoint \"a:\" is not host:port\n")
                .contains("a: is unhealthy")
                .endsWith("Error: unhealthy cluster\n");
    }

    @Test
    void aCommandThatCallsEachEndpointReportsEmptyAndMalformedOnes() {
        var closed = closedEndpoint();
        var result = runCtl("endpoint", "status", "--endpoints=a:x,," + closed + ",", "--command-timeout=100ms");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.err().lines().filter(line -> line.startsWith("Failed to get the status of endpoint ")))
                .hasSize(3);
        assertThat(result.err())
                .contains(closed + " (context deadline exceeded)")
                .doesNotContain("Exception");
    }

    @Test
    void aListThatWouldLoseItsTlsSchemeOrALineIsReported() {
        assertFails(
                128,
                "endpoint \"https://a:\" is not host:port",
                "get",
                "a",
                "--endpoints=https://a:," + closedEndpoint());
        assertThat(runCtl("get", "a", "--endpoints=" + closedEndpoint() + "\nb:1", "--command-timeout=100ms")
                        .err())
                .startsWith("Warning: --endpoints ends at its first line break");
    }

    /// Scripts often append a comma to each endpoint.
    @Test
    void trailingCommaInEndpointsIsIgnored() throws IOException {
        var endpoint = closedEndpoint();
        assertThat(runCtl("get", "a", "--endpoints", endpoint + ",", "--command-timeout=100ms"))
                .isEqualTo(runCtl("get", "a", "--endpoints", endpoint, "--command-timeout=100ms"));
    }

    private static String closedEndpoint() {
        return "127.0.0.1:" + freePort();
    }

    @Test
    void snapshotSaveTimesOutOnAnUnreachableEndpoint(@TempDir Path directory) throws IOException {
        var endpoint = closedEndpoint();
        var file = directory.resolve("backup.db").toString();
        var commandResult = runCtl(
                "snapshot", "save", file, "--endpoints", endpoint, "--dial-timeout=100ms", "--command-timeout=100ms");
        assertThat(commandResult)
                .isEqualTo(new CommandResult(
                        2,
                        "",
                        endpoint
                                + ": connection refused (no member is listening)\nError: context deadline exceeded\n"));
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void connectionDiagnosisPrecedesTheErrorLine() throws IOException {
        var endpoint = closedEndpoint();
        var commandResult = runCtl("get", "a", "--endpoints", endpoint, "--command-timeout=100ms");
        assertThat(commandResult)
                .isEqualTo(new CommandResult(
                        1,
                        "",
                        endpoint
                                + ": connection refused (no member is listening)\nError: context deadline exceeded\n"));
    }

    @Test
    void commandsMayBeAbbreviatedAndFlagsMayAppearAnywhere() {
        assertThat(runCtl("--hex", "vers", "-w=json").code()).isZero();
        assertThat(runCtl("lease", "grant", "--help").out()).contains("lease grant - Creates a lease");
    }

    @Test
    void etcdctlApiVariableSelectsTheApiVersion() {
        assertThat(runCtl(Map.of("ETCDCTL_API", "2"), "--version").out()).endsWith("API version: 2\n");
        assertThat(runCtl(Map.of("ETCDCTL_API", "5"), "get", "a").err()).isEqualTo("unsupported API version 5\n");
        assertThat(runCtl(Map.of("ETCDCTL_API", "3"), "version").code()).isZero();
    }

    @Test
    void environmentSetsUnsetFlagsAndUnusedVariablesCauseWarnings() {
        var environment = Map.of("ETCDCTL_ENDPOINTS", "", "ETCDCTL_WRITE_OUT", "bogus", "ETCDCTL_FOO", "1");
        var commandResult = runCtl(environment, "get", "a");
        assertThat(commandResult.code()).isEqualTo(4);
        assertThat(commandResult.err())
                .contains(" W | pkg/flags: unrecognized environment variable ETCDCTL_FOO\n")
                .endsWith("Error: unsupported output format\n");
        assertThat(runCtl(environment, "get", "a", "-w", "simple", "--endpoints=")
                        .err())
                .contains(
                        "recognized environment variable ETCDCTL_WRITE_OUT, but unused: shadowed by corresponding flag");
    }

    @Test
    void debugPrintsTheFlagsButNoPassword() {
        var commandResult = runCtl("get", "a", "--debug", "--user=root:secret", "--endpoints=", "-w", "json");
        assertThat(commandResult.err())
                .contains("ETCDCTL_COMMAND_TIMEOUT=5s\n", "ETCDCTL_ENDPOINTS=[]\n", "ETCDCTL_USER=root\n")
                .contains("ETCDCTL_WRITE_OUT=json\n")
                .doesNotContain("secret");
    }

    @Test
    void unknownHelpTopicIsReportedWithTheRootHelp() {
        var commandResult = runCtl("help", "nosuch");
        assertThat(commandResult.code()).isZero();
        assertThat(commandResult.err()).isEqualTo("Unknown help topic [`nosuch`].");
        assertThat(commandResult.out())
                .startsWith("NAME:\n\tceteractl - A command-line client for Cetera and etcd (v3 API).\n");
    }

    @Test
    void snapshotStatusFailsForAMissingFile() {
        assertFails(1, "stat nosuch.db: no such file or directory", "snapshot", "status", "nosuch.db");
    }

    @Test
    void theFlagForTheOutputReleaseOverridesTheVariable() {
        var environment = Map.of("CETERACTL_OUTPUT_RELEASE", "3.6");
        assertThat(CommandResult.runCtl(environment, "version").out()).endsWith("API version: 3.6\n");
        assertThat(CommandResult.runCtl(environment, "version", "--output-release=3.4")
                        .out())
                .endsWith("API version: 3.4\n");
        assertThat(CommandResult.runCtl("version", "--output-release=3.2"))
                .isEqualTo(new CommandResult(
                        4, "", "Error: unsupported output release \"3.2\": expected 3.3 to 3.7, or latest\n"));
    }
}
