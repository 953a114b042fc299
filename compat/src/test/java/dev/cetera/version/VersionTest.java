package dev.cetera.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionTest {
    @Test
    void versionsCompareByNumber() {
        var v33 = Objects.requireNonNull(Version.parse("3.3.27"));
        assertThat(v33.withoutPatch().text()).isEqualTo("3.3.0");
        assertThat(v33.shortText()).isEqualTo("3.3");
        assertThat(VersionPolicy.isUpgrade(v33, new Version(3, 10, 0))).isTrue();
        assertThat(VersionPolicy.commonVersion(List.of(new Version(3, 10, 0), v33)))
                .isEqualTo(new Version(3, 3, 0));
        assertThat(Version.parse("3.4.0-rc.0")).isEqualTo(new Version(3, 4, 0));
        for (var invalid : List.of("", "3", "3.3", "a.b.c", "not_decided", "3.3.0.0")) {
            assertThat(Version.parse(invalid)).as(invalid).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "3.2.0,3.3.27,,3.3.0",
        "3.0.0,3.7.1,,3.7.0",
        "3.5.0,3.5.33,,",
        "3.5.0,3.4.45,,3.4.0",
        "3.5.0,3.3.27,,",
        "3.4.0,3.3.27,,",
        "3.6.0,3.5.33,,",
        "3.6.0,3.6.14,3.5.0,3.5.0",
        "3.6.0,3.5.33,3.5.0,",
        "3.5.0,3.6.14,3.5.0,",
        "3.5.0,3.5.33,3.4.0,"
    })
    void nextClusterVersionMatchesEtcd(String current, String lowest, String downgrade, String expected) {
        var next = VersionPolicy.nextClusterVersion(
                Objects.requireNonNull(Version.parse(current)),
                Objects.requireNonNull(Version.parse(lowest)).withoutPatch(),
                downgrade == null ? null : Version.parse(downgrade));
        assertThat(next == null ? null : next.text()).isEqualTo(expected);
    }

    @Test
    void clusterVersionAboveTheMembersReleaseIsTooNew() {
        var release = new Version(3, 3, 27);
        assertThat(VersionPolicy.isTooNew(new Version(3, 3, 0), release)).isFalse();
        assertThat(VersionPolicy.isTooNew(new Version(3, 2, 0), release)).isFalse();
        assertThat(VersionPolicy.isTooNew(new Version(3, 4, 0), release)).isTrue();
    }
}
