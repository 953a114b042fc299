package dev.cetera.lab.stats;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class CurvesTest {
    @Test
    void eachServerHasALineThroughItsMedians() {
        var curves = new Curves(List.of("a", "b"));
        for (double micros : List.of(400.0, 10.0, 200.0)) {
            curves.add("puts & gets", "a", 20, micros);
        }
        curves.add("puts & gets", "a", 10, 400);
        curves.add("puts & gets", "b", 20, 0);

        assertThat(curves.svg()).contains("puts &amp; gets", "points=\"340,40 620,125\"", "points=\"620,210\"");
    }
}
