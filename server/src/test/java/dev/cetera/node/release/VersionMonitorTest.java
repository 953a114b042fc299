package dev.cetera.node.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.logs.LogLines;
import dev.cetera.node.release.VersionMonitor.Release;
import dev.cetera.version.Version;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class VersionMonitorTest {
    private static final Version LOCAL_RELEASE = new Version(3, 3, 27);

    private static @Nullable String decision(@Nullable String... releases) {
        var version = VersionMonitor.decide(
                Arrays.stream(releases).map(text -> new Release(1, text)).toList(), LOCAL_RELEASE);
        return version == null ? null : version.text();
    }

    @Test
    void lowestMemberReleaseDecidesTheClusterVersion() {
        assertThat(decision("3.3.27")).isEqualTo("3.3.0");
        assertThat(decision("3.3.27", "3.2.32", "3.3.5")).isEqualTo("3.2.0");
        assertThat(decision("3.3.27", "3.4.23")).isEqualTo("3.3.0");
        assertThat(decision("3.3.27", "3.3.0-rc.1+git")).isEqualTo("3.3.0");
    }

    @Test
    void unknownMemberReleasePreventsADecision() {
        assertThat(decision("3.3.27", null, "3.2.0")).isNull();
        assertThat(decision("3.3.27", "unknown")).isNull();
    }

    @Test
    void warnsAboutMembersWithAHigherRelease() {
        try (var lines = new LogLines("etcdserver")) {
            var _ = VersionMonitor.decide(
                    List.of(new Release(0xab, "3.3.27"), new Release(0xcd, "3.4.23"), new Release(0xef, "3.3.26")),
                    LOCAL_RELEASE);
            assertThat(lines.lines)
                    .containsExactly(
                            "the local etcd version 3.3.27 is not up-to-date", "member cd has a higher version 3.4.23");
        }
    }
}
