package dev.cetera.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.config.Config.MetricsDetail;
import dev.cetera.config.Config.Output;
import dev.cetera.config.Config.Verbosity;
import dev.cetera.config.Note.Level;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CommandLineTest {
    private static Outcome read(String... args) {
        return CommandLine.read(List.of(args), Map.of());
    }

    private static Config config(String... args) {
        assertThat(read(args)).isInstanceOf(Outcome.Run.class);
        return ((Outcome.Run) read(args)).config();
    }

    @Test
    void defaultsMatchEtcd() {
        var config = config();
        assertThat(config.name()).isEqualTo("default");
        assertThat(config.dataDir()).isEqualTo("default.etcd");
        assertThat(config.walDir()).isNull();
        assertThat(config.addresses().listenClient()).hasToString("[http://localhost:2379]");
        assertThat(config.addresses().listenPeer()).hasToString("[http://localhost:2380]");
        assertThat(config.addresses().listenMetrics()).isEmpty();
        assertThat(config.bootstrap().initialCluster()).isEqualTo("default=http://localhost:2380");
        assertThat(config.bootstrap().token()).isEqualTo("etcd-cluster");
        assertThat(config.raft()).isEqualTo(new Config.Raft(100, 1000, Config.TickAdvance.FAST_FORWARD, 100_000, 5, 5));
        assertThat(config.limits()).isEqualTo(new Config.Limits(0, 128, 1_572_864));
        assertThat(config.keepAlive())
                .isEqualTo(new Config.KeepAlive(5_000_000_000L, 7_200_000_000_000L, 20_000_000_000L));
        assertThat(config.logging()).isEqualTo(new Config.Logging(Verbosity.INFO, "", Output.DEFAULT));
        assertThat(config.metrics()).isEqualTo(MetricsDetail.BASIC);
    }

    @Test
    void ofFlagsThrowsWithTheReasonForInvalidFlags() {
        assertThat(Config.ofFlags("--name=a").name()).isEqualTo("a");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Config.ofFlags("--nosuch"))
                .withMessage("flag provided but not defined: -nosuch");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Config.ofFlags("--listen-client-urls=http://127.0.0.1:1"))
                .withMessage("--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }

    @Test
    void acceptsGoFlagSyntax() {
        assertThat(config("-name", "a").name()).isEqualTo("a");
        assertThat(config("--name", "a").name()).isEqualTo("a");
        assertThat(config("-name=a").name()).isEqualTo("a");
        assertThat(config("--name=a=b").name()).isEqualTo("a=b");
        assertThat(config("--debug", "--name=a").logging().verbosity()).isEqualTo(Verbosity.DEBUG);
        assertThat(config("--debug=false").logging().verbosity()).isEqualTo(Verbosity.INFO);
        assertThat(config("--snapshot-count=0x10").raft().snapshotCount()).isEqualTo(16);
        assertThat(config("--quota-backend-bytes=-1").limits().quotaBytes()).isEqualTo(-1);
        assertThat(config("--grpc-keepalive-interval=1h30m").keepAlive().intervalNanos())
                .isEqualTo(5_400_000_000_000L);
    }

    @Test
    void aNamedMemberIsItsOwnInitialCluster() {
        var config = config("--name=s1", "--initial-advertise-peer-urls=http://10.0.0.1:1,http://10.0.0.1:2");
        assertThat(config.bootstrap().initialCluster()).isEqualTo("s1=http://10.0.0.1:1,s1=http://10.0.0.1:2");
        assertThat(config.dataDir()).isEqualTo("s1.etcd");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "-nosuch | flag provided but not defined: -nosuch",
                "--nosuch=1 | flag provided but not defined: -nosuch",
                "---name=1 | bad flag syntax: ---name=1",
                "--=1 | bad flag syntax: --=1",
                "--name | flag needs an argument: -name",
                "--max-txn-ops=x | invalid value \"x\" for flag -max-txn-ops: parse error",
                "--max-txn-ops=-1 | invalid value \"-1\" for flag -max-txn-ops: parse error",
                "--snapshot-count=99999999999999999999 | invalid value \"99999999999999999999\" for flag "
                        + "-snapshot-count: value out of range",
                "--grpc-keepalive-interval=5 | invalid value \"5\" for flag -grpc-keepalive-interval: parse error",
                "--debug=x | invalid boolean value \"x\" for -debug: parse error",
                "--initial-cluster-state=foo | invalid value \"foo\" for flag -initial-cluster-state: invalid value"
                        + ", expected one of: new, existing",
                "--proxy=foo | invalid value \"foo\" for flag -proxy: invalid value, expected one of: off, readonly, on",
                "--listen-client-urls=foo | invalid value \"foo\" for flag -listen-client-urls: "
                        + "URL scheme must be http, https, unix, or unixs: foo",
                "--listen-client-urls=http://127.0.0.1 | invalid value \"http://127.0.0.1\" for flag "
                        + "-listen-client-urls: URL address does not have the form \"host:port\": http://127.0.0.1",
                "--listen-client-urls=http://127.0.0.1:1/path | invalid value \"http://127.0.0.1:1/path\" for flag "
                        + "-listen-client-urls: URL must not contain a path: http://127.0.0.1:1/path"
            })
    void unparsableFlagGetsGoErrorText(String argument, String message) {
        assertThat(read(argument)).isInstanceOfSatisfying(Outcome.UsageError.class, usageError -> {
            assertThat(usageError.message()).isEqualTo(message);
            assertThat(usageError.usage()).startsWith("usage: ");
        });
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "foo | 'foo' is not a valid flag",
                "--listen-client-urls=http://127.0.0.1:1 | --advertise-client-urls is required when "
                        + "--listen-client-urls is set explicitly",
                "--listen-peer-urls=http://example.com:33679 | expected IP in URL for binding (http://example.com:33679)",
                "--listen-peer-urls=http://0:33679 | expected IP in URL for binding (http://0:33679)",
                "--listen-metrics-urls=http://127.0.0.010:1 | expected IP in URL for binding (http://127.0.0.010:1)",
                "--heartbeat-interval=0 | --heartbeat-interval must be >0 (set to 0ms)",
                "--election-timeout=0 | --election-timeout must be >0 (set to 0ms)",
                "--heartbeat-interval=500 | --election-timeout[1000ms] should be at least as 5 times as "
                        + "--heartbeat-interval[500ms]",
                "--election-timeout=60000 | --election-timeout[60000ms] is too long, and should be set less than 50000ms",
                "--auto-compaction-mode=foo | unknown auto-compaction-mode \"foo\", expected periodic or revision"
            })
    void failedValidationGetsEtcdErrorText(String argument, String message) {
        assertThat(read(argument))
                .isInstanceOfSatisfying(
                        Outcome.InvalidConfig.class,
                        invalidConfig -> assertThat(invalidConfig.message()).isEqualTo(message));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--join=http://a:2380|--name=a|--join requires --autopilot",
                "--join-user=root|--name=a|--join-user requires --autopilot",
                "--autopilot|--discovery=http://x|--autopilot cannot be used with a discovery service"
            })
    void invalidAutopilotFlagCombinationsAreRejected(String firstFlag, String secondFlag, String message) {
        assertThat(read(firstFlag, secondFlag))
                .isInstanceOfSatisfying(
                        Outcome.InvalidConfig.class,
                        invalidConfig -> assertThat(invalidConfig.message()).startsWith(message));
    }

    @ParameterizedTest
    @CsvSource({"-101, false", "-100, true", "100, true", "101, false", "4294967296, false"})
    void theLeaderPriorityHasOneRangeInEverySource(long priority, boolean isValid, @TempDir Path dir) throws Exception {
        var file = Files.writeString(dir.resolve("c.yml"), "leader-priority: " + priority);
        var message = "--leader-priority=" + priority + " is out of range, expected -100 to 100";
        for (var outcome : List.of(
                read("--leader-priority", String.valueOf(priority)),
                CommandLine.read(List.of(), Map.of("ETCD_LEADER_PRIORITY", String.valueOf(priority))),
                read("--config-file=" + file))) {
            if (isValid) {
                assertThat(((Outcome.Run) outcome).config().settings().get(MemberSetting.LEADER_PRIORITY))
                        .isEqualTo(priority);
            } else {
                assertThat(((Outcome.InvalidConfig) outcome).message()).isEqualTo(message);
            }
        }
        if (!isValid) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Settings.DEFAULTS.with("leader-priority", String.valueOf(priority)))
                    .withMessage(message);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, false, true", "1, true, false", "0, false, false"})
    void aLeaderPriorityWithoutFailoverCausesAWarning(int priority, boolean hasFailover, boolean warns) {
        var outcome = read("--leader-priority=" + priority, "--feature-gates=FastFailover=" + hasFailover);
        assertThat(((Outcome.Run) outcome).notes().stream().map(Note::text))
                .filteredOn(text -> text.startsWith("--leader-priority has no effect"))
                .hasSize(warns ? 1 : 0);
    }

    @Test
    void devPassesTheFlagsAfterItsOwnToTheMembers() {
        assertThat(read("dev")).isEqualTo(new Outcome.Dev(3, 2379, "", false, List.of()));
        assertThat(read("dev", "--members", "5", "--data-dir=d", "--", "--debug"))
                .isEqualTo(new Outcome.Dev(5, 2379, "d", false, List.of("--debug")));
    }

    @ParameterizedTest
    @CsvSource({
        "--members=0, out of range",
        "--members=10, out of range",
        "--port=65531, out of range",
        "--members=x, invalid",
        "start, unexpected argument"
    })
    void devRejectsInvalidArguments(String argument, String message) {
        assertThat(read("dev", argument))
                .isInstanceOfSatisfying(
                        Outcome.Fatal.class,
                        fatal -> assertThat(fatal.message()).contains(message));
    }

    @Test
    void multipleBootstrapFlagsAreRejected() {
        assertThat(read("--discovery=http://x", "--initial-cluster=a=http://127.0.0.1:1"))
                .isInstanceOfSatisfying(
                        Outcome.InvalidConfig.class,
                        invalidConfig -> assertThat(invalidConfig.message())
                                .isEqualTo("multiple discovery or bootstrap flags are set. "
                                        + "Choose one of \"initial-cluster\", \"discovery\" or \"discovery-srv\""));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "--auto-compaction-retention=foo | error parsing CompactionRetention: time: invalid duration \"foo\"",
                "--auto-compaction-retention=-1 | error parsing CompactionRetention: time: missing unit in duration \"-1\"",
                "--auto-compaction-retention=5x | error parsing CompactionRetention: time: unknown unit \"x\" in "
                        + "duration \"5x\"",
                "--experimental-corrupt-check-time=-1s | --experimental-corrupt-check-time=-1s is negative, expected "
                        + "0s (never) or more",
                "--auto-compaction-retention=-5m | --auto-compaction-retention=-5m is negative, expected 0 (keep all) or "
                        + "more",
                "--listen-metrics-urls=foo | unexpected error setting up listen-metrics-urls: URL scheme must be http, "
                        + "https, unix, or unixs: foo",
                "--log-output=x | unknown log-output \"x\" (only supports \"default\", \"stdout\", \"stderr\")",
                "--max-request-bytes=4000000000 | --max-request-bytes=4000000000 is too large, expected at most 1000000000"
            })
    void invalidFlagValueIsFatalAndNamesTheFlag(String argument, String message) {
        assertThat(read(argument))
                .isInstanceOfSatisfying(
                        Outcome.Fatal.class,
                        fatal -> assertThat(fatal.message()).isEqualTo(message));
    }

    @Test
    void onlineDefragIsOnByDefault() {
        assertThat(config().freeSpace()).isEqualTo(Config.FreeSpace.GIVEN_BACK);
        assertThat(config("--online-defrag=false").freeSpace()).isEqualTo(Config.FreeSpace.KEPT);
    }

    @Test
    void clusteringFlagsOverrideNewClusterAndStrictReconfigDefaults() {
        var defaults = (Outcome.Run) read();
        assertThat(defaults.config().clustering()).isEqualTo(Clustering.DEFAULTS);
        var overridden = (Outcome.Run) read(
                "--initial-cluster-state=existing",
                "--force-new-cluster",
                "--strict-reconfig-check=false",
                "--pre-vote",
                "--experimental-initial-corrupt-check",
                "--experimental-corrupt-check-time=3s");
        assertThat(overridden.config().clustering())
                .isEqualTo(new Clustering(
                        Clustering.Beginning.JOIN,
                        Clustering.Restart.ALONE,
                        Clustering.Caution.NONE,
                        true,
                        true,
                        3_000_000_000L));
    }

    /// For etcd 3.5 and for etcd 3.6.
    @ParameterizedTest
    @CsvSource({
        "--experimental-initial-corrupt-check=true, --experimental-watch-progress-notify-interval=5s",
        "--feature-gates=InitialCorruptCheck=true, --watch-progress-notify-interval=5s"
    })
    void kubeadmFlagsAreAccepted(String corruptCheckFlag, String interval) {
        var config = config(corruptCheckFlag, interval);
        assertThat(config.clustering().initialCheck()).isTrue();
        assertThat(config.progressIntervalNanos()).isEqualTo(5_000_000_000L);
    }

    @ParameterizedTest
    @CsvSource({"0s, 600000000000", "-1s, 600000000000", "1ms, 100000000", "20m, 1200000000000"})
    void progressNotifyIntervalIsAtLeast100MsAndDefaultsTo10Minutes(String interval, long nanos) {
        assertThat(config("--watch-progress-notify-interval=" + interval).progressIntervalNanos())
                .isEqualTo(nanos);
    }

    @ParameterizedTest
    @CsvSource({
        "--cert-file=",
        "--force-new-cluster=false",
        "--auth-token=simple",
        "--auto-compaction-retention=0",
        "--auto-compaction-retention=",
        "--experimental-corrupt-check-time=0m",
        "--feature-gates=InitialCorruptCheck=false",
        "--proxy-read-timeout=7",
        "--peer-heartbeat-interval"
    })
    void flagsWithoutEffectAreAccepted(String argument) {
        assertThat(read(argument)).isInstanceOf(Outcome.Run.class);
    }

    /// CVE-2018-1099.
    @Test
    void hostWhitelistIsParsedAndEmptyByDefault() {
        assertThat(((Outcome.Run) read()).config().web().hosts()).isEmpty();
        assertThat(((Outcome.Run) read("--host-whitelist=b.example, a.example"))
                        .config()
                        .web()
                        .hosts())
                .containsExactly("a.example", "b.example");
    }

    @Test
    void versionAndHelpArePrinted() {
        assertThat(read("--version"))
                .isInstanceOfSatisfying(
                        Outcome.Print.class,
                        print -> assertThat(print.out())
                                .startsWith("etcd Version: " + Releases.NEWEST.text() + "\nGit SHA: "));
        assertThat(read("-h")).isInstanceOfSatisfying(Outcome.Print.class, print -> {
            assertThat(print.err()).startsWith("usage: ");
            assertThat(print.out()).contains("--listen-client-urls 'http://localhost:2379'");
        });
    }

    @Test
    void versionIsThatOfTheRequestedRelease() {
        var environment = Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.6");
        assertThat(version(environment, "--version")).isEqualTo("etcd Version: 3.6.18");
        assertThat(version(Map.of(), "--version", "--initial-cluster-release=3.5"))
                .isEqualTo("etcd Version: 3.5.37");
        assertThat(version(environment, "--initial-cluster-release=3.4", "--version"))
                .isEqualTo("etcd Version: 3.4.45");
    }

    @Test
    void versionIsPrintedDespiteInvalidVariables() {
        var environment = Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.9", "ETCD_SNAPSHOT_COUNT", "many");
        assertThat(version(environment, "--version")).isEqualTo("etcd Version: " + Releases.NEWEST.text());
    }

    @ParameterizedTest
    @CsvSource({"''", "cetera", "etcd"})
    void theReleaseAndTheFileAreTheSameUnderEveryName(String name, @TempDir Path directory) throws IOException {
        var named = Map.of("CETERA_PROGRAM", name);
        var file = Files.writeString(directory.resolve("etcd.yml"), "name: from-file\n")
                .toString();
        assertThat(version(named, "--version")).isEqualTo("etcd Version: " + Releases.NEWEST.text());
        assertThat(initialRelease(named)).isEqualTo("latest");
        assertThat(initialRelease(named, "--config-file", file)).isEqualTo("latest");
        assertThat(initialRelease(named, "--config-file", file, "--initial-cluster-release=3.4"))
                .isEqualTo("3.4");

        var withRelease = Map.of("CETERA_PROGRAM", name, "ETCD_INITIAL_CLUSTER_RELEASE", "3.5");
        assertThat(initialRelease(withRelease, "--config-file", file)).isEqualTo("3.5");
        assertThat(version(withRelease, "--version", "--config-file=missing")).startsWith("etcd Version: 3.5.");

        Files.writeString(Path.of(file), "initial-cluster-release: '3.6'\n");
        assertThat(initialRelease(withRelease, "--config-file", file)).isEqualTo("3.6");
        assertThat(version(withRelease, "--version", "--config-file", file)).startsWith("etcd Version: 3.6.");
        var withFile = Map.of("CETERA_PROGRAM", name, "ETCD_CONFIG_FILE", file);
        assertThat(initialRelease(withFile)).isEqualTo("3.6");
        assertThat(version(withFile, "--version")).startsWith("etcd Version: 3.6.");
    }

    private static String initialRelease(Map<String, String> environment, String... args) {
        var run = (Outcome.Run) CommandLine.read(List.of(args), environment);
        return run.config().settings().text("initial-cluster-release");
    }

    private static String version(Map<String, String> environment, String... args) {
        var print = (Outcome.Print) CommandLine.read(List.of(args), environment);
        return print.out().lines().findFirst().orElseThrow();
    }

    @Test
    void flagOverridesEnvironmentWhichOverridesDefault() {
        var environment = Map.of(
                "ETCD_NAME", "env", "ETCD_SNAPSHOT_COUNT", "7", "ETCD_FOO", "bar", "ETCD_MAX_WALS", "", "HOME", "/");
        var run = (Outcome.Run) CommandLine.read(List.of("--name=flag", "--data-dir=d"), environment);
        assertThat(run.config().name()).isEqualTo("flag");
        assertThat(run.config().raft().snapshotCount()).isEqualTo(7);
        assertThat(run.notes())
                .containsExactly(
                        new Note(
                                Level.INFO,
                                "pkg/flags",
                                "recognized and used environment variable ETCD_SNAPSHOT_COUNT=7"),
                        new Note(Level.WARNING, "pkg/flags", "unrecognized environment variable ETCD_FOO"),
                        new Note(Level.WARNING, "pkg/flags", "unrecognized environment variable ETCD_MAX_WALS"),
                        new Note(
                                Level.WARNING,
                                "pkg/flags",
                                "recognized environment variable ETCD_NAME, but unused: shadowed by corresponding flag"));
    }

    @Test
    void advertiseUrlWithoutHostGetsEtcdWarning() {
        var run = (Outcome.Run) read("--data-dir=d", "--initial-advertise-peer-urls=http://:2380");
        assertThat(run.notes())
                .contains(new Note(
                        Level.WARNING,
                        "embed",
                        "advertise-peer-urls \"http://:2380\" is deprecated (unexpected empty host (http://:2380))"));
    }

    @Test
    void invalidEnvironmentVariableIsFatal() {
        assertThat(CommandLine.read(List.of(), Map.of("ETCD_HEARTBEAT_INTERVAL", "x")))
                .isEqualTo(new Outcome.Fatal(
                        "etcdmain",
                        "invalid value \"x\" for ETCD_HEARTBEAT_INTERVAL: parse error; expected a whole number"
                                + " of milliseconds, without a unit or an exponent",
                        1,
                        List.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "periodic, 0, 0",
        "periodic, '', 0",
        "revision, 0, 0",
        "revision, 0s, 0",
        "periodic, 24, 86400000000000",
        "periodic, 90m, 5400000000000",
        "periodic, 1h30m, 5400000000000"
    })
    void periodicRetentionAcceptsHoursOrADuration(String mode, String retention, long nanos) {
        var parsedRetention = config("--auto-compaction-mode=" + mode, "--auto-compaction-retention=" + retention)
                .retention();
        assertThat(parsedRetention).isEqualTo(nanos == 0 ? Retention.ALL : new Retention.Period(nanos));
    }

    @ParameterizedTest
    @CsvSource({"1000, 1000", "5us, 5000"})
    void revisionRetentionIsARevisionCount(String retention, long count) {
        assertThat(config("--auto-compaction-mode=revision", "--auto-compaction-retention=" + retention)
                        .retention())
                .isEqualTo(new Retention.Revisions(count));
    }

    @Test
    void helpHasEtcdFlagGroups() {
        var help = ((Outcome.Print) read("--help")).out();
        assertThat(help.lines().filter(line -> line.endsWith(" flags:")))
                .containsSubsequence(
                        "member flags:",
                        "clustering flags:",
                        "proxy flags:",
                        "security flags:",
                        "logging flags:",
                        "unsafe flags:",
                        "profiling flags:",
                        "auth flags:",
                        "experimental flags:");
        assertThat(help)
                .contains("\t--data-dir '${name}.etcd'\n")
                .contains("\t--ca-file '' [DEPRECATED]\n")
                .contains("('new', 'existing').\n")
                .doesNotContain("--peer-heartbeat-interval");
    }

    @Test
    void pprofIsEnabledByItsFlagOrByDebug() {
        assertThat(config().profiling()).isEqualTo(Config.Profiling.NONE);
        assertThat(config("--enable-pprof").profiling()).isEqualTo(Config.Profiling.SERVED);
        assertThat(config("--debug").profiling()).isEqualTo(Config.Profiling.SERVED);
    }

    @ParameterizedTest
    @CsvSource({
        "QUOTA_BACKEND_BYTES, 8GB, bytes",
        "QUOTA_BACKEND_BYTES, 8.589934592e+09, bytes",
        "MAX_REQUEST_BYTES, 10Mi, bytes",
        "AUDIT_LOG_MAXSIZE, 100M, MiB",
        "AUTH_TOKEN_TTL, 5m, seconds"
    })
    void amountWithAUnitIsRefusedWithTheExpectedForm(String variable, String value, String unit) {
        assertThat(CommandLine.read(List.of(), Map.of("ETCD_" + variable, value)))
                .isInstanceOfSatisfying(
                        Outcome.Fatal.class,
                        fatal -> assertThat(fatal.message())
                                .contains(variable + ": parse error; expected a whole number of " + unit + ","));
    }

    @ParameterizedTest
    @CsvSource({"revision, 1h, 1", "revision, 3600000000000, 0", "revision, 0, 0", "revision, 0s, 0", "periodic, 1h, 0"
    })
    void durationInRevisionModeStartsWithAWarning(String mode, String retention, int warnings) {
        var run = (Outcome.Run) read("--auto-compaction-mode=" + mode, "--auto-compaction-retention=" + retention);
        assertThat(run.notes())
                .filteredOn(note ->
                        note.level() == Note.Level.WARNING && note.text().contains("never compacts"))
                .hasSize(warnings)
                .allMatch(note -> note.text().matches(".*mode=periodic, or .* number of revisions"));
    }
}
