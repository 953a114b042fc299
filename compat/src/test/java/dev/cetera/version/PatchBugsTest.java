package dev.cetera.version;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PatchBugsTest {
    @Test
    void presentedAndUnknownReleasesHaveNoKnownBugs() {
        assertThat(Releases.ALL).allMatch(release -> PatchBugs.of(release).isEmpty());
        assertThat(PatchBugs.of(new Version(3, 2, 21))).isEmpty();
        assertThat(PatchBugs.of(new Version(3, 8, 0))).isEmpty();
    }

    @Test
    void bugIsNotReportedFromThePatchThatFixesIt() {
        assertThat(PatchBugs.of(new Version(3, 5, 2))).contains("can lose an applied entry in a crash");
        assertThat(PatchBugs.of(new Version(3, 5, 3)))
                .isNotEmpty()
                .doesNotContain("can lose an applied entry in a crash");
        assertThat(PatchBugs.of(new Version(3, 5, 23))).isEmpty();
    }

    @Test
    void minimumPatchIsRequiredOnlyForMinorUpgrade() {
        var release = new Version(3, 5, 31);
        assertThat(PatchBugs.patchRequiredForUpgrade(release, new Version(3, 6, 14)))
                .isEqualTo(new Version(3, 5, 32));
        assertThat(PatchBugs.patchRequiredForUpgrade(release, new Version(3, 5, 33)))
                .isNull();
        assertThat(PatchBugs.patchRequiredForUpgrade(new Version(3, 5, 32), new Version(3, 7, 1)))
                .isNull();
    }
}
