package dev.cetera.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The flags, file keys, gates and defaults of etcd 3.4 to 3.7.
final class LaterReleasesTest {
    @TempDir
    private Path dir;

    private static Config config(String flags) {
        return Config.ofFlags(flags.isEmpty() ? new String[0] : flags.split(" ", -1));
    }

    private Outcome readFile(String text, Charset charset) throws IOException {
        return CommandLine.read(
                List.of("--config-file=" + Files.writeString(dir.resolve("c"), text, charset)), Map.of());
    }

    private Outcome.Run readFile(String text) throws IOException {
        return (Outcome.Run) readFile(text, UTF_8);
    }

    private static ReleaseDefaults defaultsAt(String release, Config config) {
        return new ReleaseDefaults(config.settings(), Objects.requireNonNull(Version.parse(release)));
    }

    @Test
    void experimentalNameSetsTheCurrentFlag() {
        var settings = config("--experimental-compaction-batch-limit=7").settings();
        assertThat(settings.number("compaction-batch-limit")).isEqualTo(7);
        assertThat(settings.isSet("compaction-batch-limit")).isTrue();
        assertThat(settings).isEqualTo(config("").settings().with("experimental-compaction-batch-limit", "7"));
        var run = (Outcome.Run) CommandLine.read(List.of(), Map.of("ETCD_EXPERIMENTAL_MEMORY_MLOCK", "true"));
        assertThat(run.config().settings().bool("memory-mlock")).isTrue();
    }

    @Test
    void aFlagIsSetOnlyIfItWasGiven() {
        var settings = config("--name=a --pre-vote=false").settings();
        assertThat(settings.isSet("pre-vote")).isTrue();
        assertThat(List.of("cors", "data-dir", "initial-cluster")).noneMatch(settings::isSet);
        assertThatIllegalArgumentException().isThrownBy(() -> settings.isSet("nosuch"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | LeaseCheckpoint | false",
                "'' | FastLeaseKeepAlive | true",
                "--experimental-enable-lease-checkpoint | LeaseCheckpoint | true",
                "--feature-gates=LeaseCheckpoint=true --feature-gates=CompactHashCheck=1 | LeaseCheckpoint | true",
                "--feature-gates=AllAlpha=true,CompactHashCheck=false | LeaseCheckpoint | true",
                "--feature-gates=AllAlpha=true,CompactHashCheck=false | CompactHashCheck | false",
                "--experimental-initial-corrupt-check=false --feature-gates=InitialCorruptCheck=true | InitialCorruptCheck | true"
            })
    void featureGateIsSetByNameByStageOrByItsOldFlag(String flags, String gate, boolean enabled) {
        assertThat(config(flags).settings().gate(gate)).isEqualTo(enabled);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--experimental-enable-lease-checkpoint --feature-gates=LeaseCheckpoint=false | cannot specify both flags:",
                "--feature-gates=LeaseCheckpointPersist=true | requires enabling feature gate LeaseCheckpoint",
                "--feature-gates=Other=true | unrecognized feature gate: Other",
                "--feature-gates=LeaseCheckpoint | missing bool value for LeaseCheckpoint",
                "--experimental-compact-hash-check-time=0s | --experimental-compact-hash-check-time must be >0 (set to 0s)",
                "--compaction-batch-limit=-1 | --compaction-batch-limit=-1 is negative",
                "--discovery-token=t | both --discovery-token and --discovery-endpoints must be set",
                "--logger=other | unknown logger option",
                "--log-format=xml | unknown log format: xml",
                "--log-level=loud | unrecognized level",
                "--log-outputs=default,stderr | multi logoutput",
                "--enable-log-rotation --log-outputs=a,b | requires a single file path",
                "--enable-log-rotation --log-outputs=a --log-rotation-config-json={ | improperly formatted log rotation config",
                "--enable-log-rotation --log-outputs=a --log-rotation-config-json={\"maxsize\":true} | maxsize is true"
            })
    void invalidFlagsAreRejected(String flags, String message) {
        assertThatIllegalArgumentException().isThrownBy(() -> config(flags)).withMessageContaining(message);
    }

    @Test
    void aFlagWithoutEffectIsReportedOnce() {
        var run = (Outcome.Run) CommandLine.read(
                List.of("--data-dir=d", "--next-cluster-version-compatible", "--feature-gates=PriorityRequest=true"),
                Map.of());
        assertThat(run.notes())
                .extracting(Note::text)
                .containsExactlyInAnyOrder(
                        "--next-cluster-version-compatible has no effect in this version, ignoring it",
                        "the feature gate PriorityRequest has no effect in this version, ignoring it");
    }

    @Test
    void configFileSectionsAndSequencesAreRead() throws IOException {
        var config = readFile("""
                experimental-snapshot-catch-up-entries: 9
                backend-batch-interval: 5000000
                log-outputs: [stderr, a.log]
                socket-options: {reuse-port: true}
                listen-client-urls: https://127.0.0.1:2379
                client-transport-security: {trusted-ca-file: ca, allowed-hostname: [a, b], allowed-cn: [c]}
                peer-transport-security: {skip-client-san-verification: true, client-cert-file: p.crt}
                discovery-config: {client: {auth: {username: u}}}
                """).config();
        var settings = config.settings();
        assertThat(settings.number("snapshot-catchup-entries")).isEqualTo(9);
        assertThat(settings.duration("backend-batch-interval")).isEqualTo(Duration.ofMillis(5));
        assertThat(settings.list("log-outputs")).containsExactly("stderr", "a.log");
        assertThat(settings.bool("socket-reuse-port")).isTrue();
        assertThat(settings.list("client-cert-allowed-hostname")).containsExactly("a", "b");
        assertThat(settings.list("client-cert-allowed-cn")).containsExactly("c");
        assertThat(settings.text("peer-client-cert-file")).isEqualTo("p.crt");
        assertThat(settings.isSet("discovery-user")).isTrue();
        assertThat(config.security().peerAddress()).isEqualTo(Config.PeerAddress.ANY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aByteOrderMarkSelectsTheEncoding(String charset) throws IOException {
        var run = (Outcome.Run) readFile("\uFEFFname: dépôt\r\n", Charset.forName(charset));
        assertThat(run.config().name()).isEqualTo("dépôt");
    }

    @Test
    void aRetentionAndAReleaseNeedNoQuotes() throws IOException {
        var config = readFile("auto-compaction-retention: 1\ninitial-cluster-release: 3.6")
                .config();
        assertThat(config.retention())
                .isEqualTo(new Retention.Period(Duration.ofHours(1).toNanos()));
        assertThat(config.settings().text("initial-cluster-release")).isEqualTo("3.6");
        assertThat(readFile("initial-cluster-release: 3.9", UTF_8)).isInstanceOf(Outcome.Fatal.class);
    }

    @Test
    void environmentFileIsRejectedAsConfigFile() throws IOException {
        assertThat(readFile("# [member]\n\nETCD_NAME=\"a\"\n", UTF_8))
                .isInstanceOfSatisfying(
                        Outcome.InvalidConfig.class,
                        invalidConfig -> assertThat(invalidConfig.message())
                                .contains("is a file of environment variables, not YAML"));
    }

    @Test
    void retentionWithoutModeAppliesBeforeRelease36Too() throws IOException {
        var config = readFile("auto-compaction-retention: '6'\ninitial-cluster-release: '3.5'")
                .config();
        assertThat(config.retention())
                .isEqualTo(new Retention.Period(Duration.ofHours(6).toNanos()));
    }

    @ParameterizedTest
    @CsvSource({
        "3.3.27, '', false, 100000",
        "3.4.0, '', false, 100000",
        "3.5.0, '', true, 100000",
        "3.6.0, '', true, 10000",
        "3.7.0, --pre-vote=false --snapshot-count=100000, false, 100000"
    })
    void defaultsFollowTheReleaseUnlessSet(String release, String flags, boolean preVote, long count) {
        var config = config(flags);
        var defaults = defaultsAt(release, config);
        assertThat(defaults.preVote(config.clustering().preVote())).isEqualTo(preVote);
        assertThat(defaults.snapshotCount(config.raft().snapshotCount())).isEqualTo(count);
    }

    @ParameterizedTest
    @CsvSource({"500, 500, 500", "0, 700, 700", "500, 700, 500"})
    void experimentalNameWinsUnlessItHasTheDefaultValue(long oldNameValue, long currentNameValue, long expected) {
        var config = config("--experimental-compaction-batch-limit=" + oldNameValue + " --compaction-batch-limit="
                + currentNameValue);
        assertThat(config.settings().number("compaction-batch-limit")).isEqualTo(expected);
    }

    @Test
    void featureGateAndItsOldFlagMayBothBeSet() {
        var config = config("--experimental-enable-lease-checkpoint --feature-gates=LeaseCheckpoint=true");
        assertThat(config.settings().gate("LeaseCheckpoint")).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "election-timeout: 5s, milliseconds, 5000",
        "watch-progress-notify-interval: 1m, nanoseconds, 60000000000"
    })
    void durationWithUnitErrorSuggestsThePlainNumber(String line, String unit, long number) throws IOException {
        assertThat(readFile(line, UTF_8).toString()).contains("in " + unit + ", without a unit: write " + number);
    }
}
