package dev.cetera.lab.stats;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.stats.Figures.Better;
import dev.cetera.lab.stats.Figures.Figure;
import java.io.StringReader;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;
import org.xml.sax.InputSource;

@Tag("release")
class FiguresTest {
    private static final Figure RATE = new Figure("rate", Better.HIGHER);
    private static final Figure MEMORY = new Figure("memory < 1 & more", Better.LOWER);

    private final Figures figures = new Figures(List.of("a", "b"));

    private void add(Figure figure, String server, double... values) {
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
    void thereIsNoRatioWithoutTwoPositiveValues() {
        add(RATE, "a", 1.5);
        add(MEMORY, "a", 1.5);
        add(MEMORY, "b", 0);

        assertThat(figures.table()).contains("| rate | 1.5 | - | - |", "| 1.5 | 0.0 | - |");
        assertThat(figures.ratios()).isEmpty();
    }

    @Test
    void theSameRatioIsDrawnToTheRightForARateAndToTheLeftForACost() throws Exception {
        for (var figure : List.of(RATE, MEMORY)) {
            add(figure, "a", 2);
            add(figure, "b", 1);
        }

        var document = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(RatioPlot.svg("caption", figures))));

        var rate = (Element) document.getElementsByTagName("rect").item(1);
        var memory = (Element) document.getElementsByTagName("rect").item(2);
        assertThat(number(rate, "width")).isPositive().isEqualTo(number(memory, "width"));
        assertThat(number(memory, "x") + number(memory, "width")).isEqualTo(number(rate, "x"));
        assertThat(document.getDocumentElement().getTextContent()).contains(MEMORY.name());
    }

    private static int number(Element element, String attribute) {
        return Integer.parseInt(element.getAttribute(attribute));
    }
}
