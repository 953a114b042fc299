package dev.cetera.console.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LineDiffTest {
    private static List<String> lines(LineDiff diff) {
        return diff.lines().stream()
                .map(line -> line.change() + " " + line.text())
                .toList();
    }

    @Test
    void aChangeHasThreeLinesOfContext() {
        var diff = LineDiff.of("x\n".repeat(9000) + "old\nend", "x\n".repeat(9000) + "new\nend");
        assertThat(lines(diff))
                .containsExactly(
                        "SKIPPED 8997 unchanged lines",
                        "SAME x",
                        "SAME x",
                        "SAME x",
                        "REMOVED old",
                        "ADDED new",
                        "SAME end");
        assertThat(diff.truncated()).isFalse();
    }

    @Test
    void equalTextsHaveAnEmptyDiff() {
        assertThat(lines(LineDiff.of("a\nb", "a\nb"))).isEmpty();
        assertThat(lines(LineDiff.of("", "a"))).containsExactly("ADDED a");
    }

    @Test
    void largeDiffIsTruncated() {
        var diff = LineDiff.of("a", "b\n".repeat(700_000));
        assertThat(diff.truncated()).isTrue();
        assertThat(diff.lines()).hasSize(3001);
    }
}
