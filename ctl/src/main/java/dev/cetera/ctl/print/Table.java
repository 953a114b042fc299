package dev.cetera.ctl.print;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// A table with a header row. Immutable.
///
/// @param header the column titles, which are rendered in uppercase
public record Table(List<String> header, List<List<String>> rows) {
    public Table {
        header = List.copyOf(header);
        rows = List.copyOf(rows);
    }

    /// Returns one comma-separated line per row, without the header.
    public List<String> simple() {
        return rows.stream().map(row -> String.join(", ", row)).toList();
    }

    /// The border characters. Each horizontal rule is given as its left end, junction and right end.
    public enum Frame {
        ASCII("-", "|", "+++", "+++", "+++"),
        BOX("─", "│", "┌┬┐", "├┼┤", "└┴┘");

        private final String horizontal;
        private final String vertical;
        private final String top;
        private final String middle;
        private final String bottom;

        Frame(String horizontal, String vertical, String top, String middle, String bottom) {
            this.horizontal = horizontal;
            this.vertical = vertical;
            this.top = top;
            this.middle = middle;
            this.bottom = bottom;
        }
    }

    /// Renders the table with borders, centered titles and right-aligned cells.
    public String render(Frame frame) {
        var widths = new int[header.size()];
        for (int i = 0; i < widths.length; i++) {
            int column = i;
            widths[i] = Math.max(
                    header.get(i).length(),
                    rows.stream().mapToInt(row -> width(row.get(column))).max().orElse(0));
        }
        var bar = frame.vertical;
        var out = new StringBuilder(borderLine(widths, frame, frame.top));
        for (int i = 0; i < widths.length; i++) {
            var title = header.get(i).toUpperCase(Locale.ROOT);
            int gap = widths[i] - title.length();
            // If the padding is odd, the extra space goes to the right of the title.
            int right = gap - gap / 2;
            out.append(i == 0 ? bar + " " : " " + bar + " ")
                    .append(" ".repeat(gap - right))
                    .append(title)
                    .append(" ".repeat(right));
        }
        out.append(" " + bar + "\n").append(borderLine(widths, frame, frame.middle));
        for (var row : rows) {
            for (int i = 0; i < widths.length; i++) {
                out.append(i == 0 ? bar + " " : " " + bar + " ")
                        .append(" ".repeat(widths[i] - width(row.get(i))))
                        .append(row.get(i));
            }
            out.append(" " + bar + "\n");
        }
        return out.append(borderLine(widths, frame, frame.bottom)).toString();
    }

    private static int width(String text) {
        return text.codePointCount(0, text.length());
    }

    private static String borderLine(int[] widths, Frame frame, String junctions) {
        return Arrays.stream(widths)
                .mapToObj(width -> frame.horizontal.repeat(width + 2))
                .collect(Collectors.joining(
                        junctions.substring(1, 2), junctions.substring(0, 1), junctions.substring(2) + "\n"));
    }
}
