package dev.cetera.lab.stats;

import com.google.common.xml.XmlEscapers;
import com.google.errorprone.annotations.FormatMethod;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Plots the CPU time per request against the requests served, in one panel for each load. A point is the median of
/// its runs. Not thread-safe.
public final class Curves {
    private static final int WIDTH = 720;
    private static final int PANEL_HEIGHT = 260;
    private static final int LEFT = 60;
    private static final int BOTTOM = 210;
    private static final int PLOT_WIDTH = 560;
    private static final int PLOT_HEIGHT = 170;
    private static final int TICKS = 4;
    private static final List<String> COLORS = List.of("#1b7f5c", "#b8651a", "#4a5fb0");

    private final List<String> servers;
    private final Map<String, List<Point>> panels = new LinkedHashMap<>();

    private record Point(String server, long requests, double micros) {}

    /// Creates an empty plot for up to three servers.
    public Curves(List<String> servers) {
        this.servers = List.copyOf(servers);
    }

    /// Adds the CPU time per request in the interval that ended after `requests` requests.
    public void add(String load, String server, long requests, double micros) {
        panels.computeIfAbsent(load, _ -> new ArrayList<>()).add(new Point(server, requests, micros));
    }

    public String svg() {
        var svg = new StringBuilder(format("""
                <svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="12">
                <rect width="100%%" height="100%%" fill="white"/>
                """, WIDTH, panels.size() * PANEL_HEIGHT));
        int top = 0;
        for (var panel : panels.entrySet()) {
            svg.append(format("<g transform=\"translate(0 %d)\">%n", top))
                    .append(text(10, 20, "start", panel.getKey() + ": CPU time per request, µs"))
                    .append(panel(panel.getValue()))
                    .append("</g>\n");
            top += PANEL_HEIGHT;
        }
        return svg.append("</svg>\n").toString();
    }

    private String panel(List<Point> points) {
        double maxRequests = points.stream()
                .mapToDouble(point -> (double) point.requests)
                .max()
                .orElseThrow();
        double maxMicros =
                TICKS * roundUp(points.stream().mapToDouble(Point::micros).max().orElseThrow() / TICKS);
        var svg = new StringBuilder(text(x(0.5), BOTTOM + 36, "middle", "Requests served"));
        for (int tick = 0; tick <= TICKS; tick++) {
            double fraction = (double) tick / TICKS;
            svg.append(format("<path d=\"M%d %d h%d\" stroke=\"#ddd\"/>%n", LEFT, y(fraction), PLOT_WIDTH))
                    .append(text(LEFT - 6, y(fraction) + 4, "end", format("%,.0f", fraction * maxMicros)))
                    .append(text(x(fraction), BOTTOM + 18, "middle", format("%,.0f", fraction * maxRequests)));
        }
        for (int i = 0; i < servers.size(); i++) {
            var line = new StringJoiner(" ");
            sortedValues(points, servers.get(i))
                    .forEach((requests, values) ->
                            line.add(x(requests / maxRequests) + "," + y(Figures.median(values) / maxMicros)));
            svg.append(format("""
                    <polyline points="%1$s" fill="none" stroke="%2$s" stroke-width="2"/>
                    <g fill="%2$s">%3$s</g>
                    """, line, COLORS.get(i), text(x(1) + 12, y(1) + 18 * i + 4, "start", servers.get(i))));
        }
        return svg.toString();
    }

    private static Map<Long, List<Double>> sortedValues(List<Point> points, String server) {
        return points.stream()
                .filter(point -> point.server.equals(server))
                .sorted(Comparator.comparingDouble(Point::micros))
                .collect(Collectors.groupingBy(
                        Point::requests, TreeMap::new, Collectors.mapping(Point::micros, Collectors.toList())));
    }

    /// Rounds up to one significant digit, and to at least 1.
    private static double roundUp(double value) {
        return BigDecimal.valueOf(Math.max(1, value))
                .round(new MathContext(1, RoundingMode.UP))
                .doubleValue();
    }

    private static int x(double fraction) {
        return LEFT + (int) Math.round(fraction * PLOT_WIDTH);
    }

    private static int y(double fraction) {
        return BOTTOM - (int) Math.round(fraction * PLOT_HEIGHT);
    }

    private static String text(int x, int y, String anchor, String text) {
        return format(
                "<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>%n",
                x, y, anchor, XmlEscapers.xmlContentEscaper().escape(text));
    }

    @FormatMethod
    private static String format(String format, Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }
}
