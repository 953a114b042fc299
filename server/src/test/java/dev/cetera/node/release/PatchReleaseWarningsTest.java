package dev.cetera.node.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.release.VersionMonitor.Release;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PatchReleaseWarningsTest {
    private final List<String> lines = new ArrayList<>();
    private final PatchReleaseWarnings warnings = new PatchReleaseWarnings(lines::add);

    @Test
    void warnsOncePerMemberAndRelease() {
        var cluster = new Version(3, 5, 0);
        var releases = List.of(new Release(1, "3.5.37"), new Release(2, "3.5.29"), new Release(3, "3.6.18"));
        warnings.check(releases, cluster);
        warnings.check(List.of(new Release(2, null)), cluster);
        warnings.check(releases, cluster);
        assertThat(lines)
                .singleElement()
                .asString()
                .startsWith("member 2 runs etcd 3.5.29, which does not check permissions for prev_kv")
                .contains("under NOSPACE");
        warnings.check(List.of(new Release(2, "3.5.30")), cluster);
        assertThat(lines).hasSize(2).last().asString().doesNotContain("prev_kv");
    }

    @Test
    void noWarningAboutRulesNewerThanTheClusterVersion() {
        warnings.check(List.of(new Release(2, "3.4.20")), new Version(3, 3, 0));
        warnings.check(List.of(new Release(2, "3.4.45")), new Version(3, 4, 0));
        assertThat(lines).isEmpty();
    }

    @Test
    void warnsAboutEtcdPatchThatSkipsAuthChecksDuringAlarm() {
        warnings.check(List.of(new Release(1, "3.5.35"), new Release(2, "3.5.36")), new Version(3, 5, 0));
        assertThat(lines)
                .singleElement()
                .asString()
                .startsWith("member 1 runs etcd 3.5.35, which does not check permissions once an alarm is raised.");
    }
}
