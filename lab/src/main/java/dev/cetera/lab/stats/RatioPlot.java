package dev.cetera.lab.stats;

import com.google.common.xml.XmlEscapers;
import dev.cetera.lab.stats.Figures.Better;
import java.util.Locale;

/// Draws the ratios of [Figures] as bars on a logarithmic scale. A bar points right where the first server is better.
/// Stateless.
public final class RatioPlot {
    private static final int WIDTH = 900;
    private static final int LABEL_END = 440;
    private static final int AXIS = 750;
    private static final int TOP = 36;
    private static final int ROW = 18;
    private static final int PIXELS_PER_DOUBLING = 42;
    private static final int MAX_LEFT = 265;
    private static final int MAX_RIGHT = 110;

    private RatioPlot() {}

    public static String svg(String caption, Figures figures) {
        var ratios = figures.ratios();
        int height = TOP + ratios.size() * ROW + ROW / 2;
        var svg = new StringBuilder(String.format(Locale.ROOT, """
                <svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="12">
                <rect width="100%%" height="100%%" fill="white"/>
                <path d="M%d %d V%d" stroke="black"/>
                """, WIDTH, height, AXIS, TOP - 4, height - 4));
        svg.append(text(10, 20, "start", caption));
        int y = TOP;
        for (var entry : ratios.entrySet()) {
            double ratio = entry.getValue();
            double advantage = entry.getKey().better() == Better.HIGHER ? ratio : 1 / ratio;
            long pixels = Math.round(Math.log(advantage) / Math.log(2) * PIXELS_PER_DOUBLING);
            int end = AXIS + Math.clamp(pixels, -MAX_LEFT, MAX_RIGHT);
            boolean ahead = end >= AXIS;
            svg.append(text(LABEL_END, y + 11, "end", entry.getKey().name()))
                    .append(String.format(
                            Locale.ROOT,
                            "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"13\" fill=\"%s\"/>\n",
                            Math.min(AXIS, end),
                            y,
                            Math.abs(end - AXIS),
                            ahead ? "#1b7f5c" : "#d98b3a"))
                    .append(text(end + (ahead ? 4 : -4), y + 11, ahead ? "start" : "end", Figures.rounded(ratio, 2)));
            y += ROW;
        }
        return svg.append("</svg>\n").toString();
    }

    private static String text(int x, int y, String anchor, String text) {
        return "<text x=\"" + x + "\" y=\"" + y + "\" text-anchor=\"" + anchor + "\">"
                + XmlEscapers.xmlContentEscaper().escape(text) + "</text>\n";
    }
}
