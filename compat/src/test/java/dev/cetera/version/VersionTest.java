package dev.cetera.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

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
        for (var bad : List.of("", "3", "3.3", "a.b.c", "not_decided", "3.3.0.0")) {
            assertThat(Version.parse(bad)).as(bad).isNull();
        }
    }

    @Test
    void aNewerClusterRefusesAnOlderProgram() {
        var release = new Version(3, 3, 27);
        assertThat(VersionPolicy.isTooNew(new Version(3, 3, 0), release)).isFalse();
        assertThat(VersionPolicy.isTooNew(new Version(3, 2, 0), release)).isFalse();
        assertThat(VersionPolicy.isTooNew(new Version(3, 4, 0), release)).isTrue();
    }
}
