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
            new FlagSpec("ignored", Kind.STRING, "", List.of(), Support.IGNORED, ""));

    private static FlagSpec setting(String name, Kind kind, String defaultValue) {
        return new FlagSpec(name, kind, defaultValue, List.of(), Support.SETTING, "");
    }

    private static Settings settings(String... args) throws Exception {
        var flags = new Flags(FLAG_SPECS);
        flags.parse(List.of(args));
        return Settings.of(flags);
    }

    @Test
    void everyFlagThatTakesEffectIsASetting() {
        var config = Config.ofFlags("--name=a", "--max-wals=1", "--cert-file=c");
        assertThat(config.settings().text("name")).isEqualTo("a");
        assertThat(config.settings().text("data-dir")).isEqualTo("a.etcd");
        assertThat(config.settings().number("max-wals")).isEqualTo(1);
        assertThat(config.settings().text("cert-file")).isEqualTo("c");
    }

    @Test
    void aConfigHasNoUnvalidatedConstructorAndPrintsNoValue() {
        assertThat(Config.class.getConstructors()).isEmpty();
        assertThat(Config.ofFlags("--name=secret").toString()).contains("name").doesNotContain("secret");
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
        assertThat(settings().with("duration", "2m")).isEqualTo(settings("--duration=120s"));
        assertThat(Config.ofFlags("--grpc-keepalive-interval=120m"))
                .isEqualTo(Config.ofFlags())
                .hasSameHashCodeAs(Config.ofFlags())
                .isNotEqualTo(Config.ofFlags("--grpc-keepalive-interval=1m"));
    }

    @Test
    void invalidSettingsAreRejected() throws Exception {
        var settings = settings();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings.with("number", "x"))
                .withMessage("invalid value \"x\" for flag -number: parse error");
        assertThatIllegalArgumentException().isThrownBy(() -> settings.with("unknown", "1"));
        assertThatIllegalArgumentException().isThrownBy(() -> settings.with("ignored", "1"));
        assertThatIllegalArgumentException().isThrownBy(() -> settings.bool("number"));
    }

    @Test
    void ofFlagsRejectsHelpVersionAndInvalidFlags() {
        for (var flag : List.of("--help", "--version", "--unknown", "--heartbeat-interval=0", "--log-output=x")) {
            assertThatIllegalArgumentException().as(flag).isThrownBy(() -> Config.ofFlags(flag));
        }
    }
}
