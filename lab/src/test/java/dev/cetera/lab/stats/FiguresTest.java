package dev.cetera.lab.stats;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class FiguresTest {
    private static final String RATE = "rate";
    private static final String MEMORY = "memory";

    private final Figures figures = new Figures(List.of("a", "b"));

    private void add(String figure, String server, double... values) {
        for (double value : values) {
            figures.add(figure, server, value);
        }
    }

    @Test
    void theTableHasMediansRangesAndTheRatioOfTheMedians() {
        add(RATE, "b", 4_000, 6_000);
        add(RATE, "a", 90_000, 12_345, 0.04567);

        assertThat(figures.table().lines())
                .containsExactly(
                        "| Measurement | a | b | Ratio |",
                        "|---|---|---|---|",
                        "| rate | 12,300 (0.0457 to 90,000) | 5,000 (4,000 to 6,000) | 2.5 |");
    }

    @Test
    void oneFigureCanHaveMeansInstead() {
        figures.useMean(RATE);
        for (var figure : List.of(RATE, MEMORY)) {
            add(figure, "a", 600);
            add(figure, "b", 100, 700, 100);
        }

        assertThat(figures.table())
                .contains("| rate | 600 | 300 (100 to 700) | 2.0 |", "| memory | 600 | 100 (100 to 700) | 6.0 |");
    }

    @Test
    void thereIsNoRatioWithoutTwoPositiveValues() {
        add(RATE, "a", 1.5);
        add(MEMORY, "a", 1.5);
        add(MEMORY, "b", 0);

        assertThat(figures.table()).contains("| rate | 1.5 | - | - |", "| 1.5 | 0.0 | - |");
    }

    @Test
    void eachFurtherServerHasItsOwnRatio() {
        var three = new Figures(List.of("a", "b", "c"));
        three.add(RATE, "a", 300);
        three.add(RATE, "b", 200);
        three.add(RATE, "c", 400);

        assertThat(three.table().lines())
                .containsExactly(
                        "| Measurement | a | b | c | Ratio to b | Ratio to c |",
                        "|---|---|---|---|---|---|",
                        "| rate | 300 | 200 | 400 | 1.5 | 0.75 |");
    }
}
