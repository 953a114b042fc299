package dev.cetera.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.cetera.config.FlagSpec.Kind;
import dev.cetera.config.FlagSpec.Support;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConfigTest {
    private static final List<FlagSpec> FLAG_SPECS = List.of(
            setting("text", Kind.STRING, "a"),
            setting("bool", Kind.BOOL, "false"),
            setting("number", Kind.UINT, "1"),
            setting("duration", Kind.DURATION, "1m"),
            setting("urls", Kind.URLS, ""),
            new FlagSpec("component", Kind.STRING, "", List.of(), Support.CONFIG_COMPONENT, ""));

    private static FlagSpec setting(String name, Kind kind, String defaultValue) {
        return new FlagSpec(name, kind, defaultValue, List.of(), Support.SETTING, "");
    }

    private static Settings settings(String... args) throws Exception {
        var flags = new Flags(FLAG_SPECS);
        flags.parse(List.of(args));
        return Settings.of(flags);
    }

    @Test
    void theConstructorWithoutSettingsCreatesAnEqualConfig() {
        var config = Config.ofFlags("--name=a", "--enable-pprof");
        var copy = new Config(
                config.name(),
                config.dataDir(),
                config.walDir(),
                config.addresses(),
                config.bootstrap(),
                config.clustering(),
                config.raft(),
                config.limits(),
                config.keepAlive(),
                config.logging(),
                config.metrics(),
                config.security(),
                config.web(),
                config.retention(),
                config.freeSpace(),
                config.progressIntervalNanos(),
                config.profiling());
        assertThat(copy).isEqualTo(config).hasSameHashCodeAs(config);
    }

    @Test
    void theBuilderStartsFromTheDefaults() {
        assertThat(Config.builder().build()).isEqualTo(Config.ofFlags());
        assertThat(Config.builder().dataDir("d").build()).isEqualTo(Config.ofFlags("--data-dir=d"));
    }

    @Test
    void theBuilderCopiesAndReplacesEveryComponent() throws Exception {
        var flags = "--name=a --wal-dir=w --advertise-client-urls=http://a:1 --pre-vote --max-wals=1 --max-txn-ops=1"
                + " --grpc-keepalive-timeout=1s --debug --metrics=extensive --auto-tls --cors=* --online-defrag=false"
                + " --auto-compaction-retention=1 --watch-progress-notify-interval=1s";
        var config = Config.ofFlags(flags.split(" ", -1)).toBuilder()
                .settings(settings())
                .build();
        assertThat(config.toBuilder().build()).isEqualTo(config);
        var defaults = Config.ofFlags();
        var builder = Config.builder();
        for (var component : Config.class.getRecordComponents()) {
            var value = component.getAccessor().invoke(config);
            assertThat(value)
                    .as(component.getName())
                    .isNotEqualTo(component.getAccessor().invoke(defaults));
            Config.Builder.class
                    .getMethod(component.getName(), component.getType())
                    .invoke(builder, value);
        }
        assertThat(builder.build()).isEqualTo(config);
    }

    @Test
    void settingsHaveTheTypesOfTheirFlags() throws Exception {
        var settings = settings("--bool", "--number=0x10", "--urls=http://b:1,http://a:1");
        assertThat(settings.text("text")).isEqualTo("a");
        assertThat(settings.bool("bool")).isTrue();
        assertThat(settings.number("number")).isEqualTo(16);
        assertThat(settings.duration("duration")).isEqualTo(Duration.ofMinutes(1));
        assertThat(settings.urls("urls")).extracting(Url::host).containsExactly("a", "b");
        assertThat(settings().urls("urls")).isEmpty();
        assertThat(settings).hasToString("Settings[bool, number, urls]");
    }

    @Test
    void settingsAreComparedAfterParsing() throws Exception {
        var config = Config.builder().settings(settings()).build();
        assertThat(config.toBuilder().set("duration", "60s").build())
                .isEqualTo(config)
                .hasSameHashCodeAs(config);
        var changed = config.toBuilder().set("duration", "2m").build();
        assertThat(changed).isNotEqualTo(config);
        assertThat(changed.settings()).isEqualTo(settings("--duration=120s"));
    }

    @Test
    void invalidSettingsAreRejected() throws Exception {
        var settings = settings();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings.with("number", "x"))
                .withMessage("invalid value \"x\" for flag -number: parse error");
        assertThatIllegalArgumentException().isThrownBy(() -> settings.with("unknown", "1"));
        assertThatIllegalArgumentException().isThrownBy(() -> settings.with("component", "1"));
        assertThatIllegalArgumentException().isThrownBy(() -> settings.bool("number"));
    }

    @Test
    void ofFlagsRejectsHelpVersionAndInvalidFlags() {
        for (var flag : List.of("--help", "--version", "--unknown", "--heartbeat-interval=0", "--log-output=x")) {
            assertThatIllegalArgumentException().as(flag).isThrownBy(() -> Config.ofFlags(flag));
        }
    }
}
