package dev.cetera.ctl.print;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// Rows under a header. Immutable.
///
/// @param header in lower case or as it is; the drawing has it in capitals
public record Table(List<String> header, List<List<String>> rows) {
    public Table {
        header = List.copyOf(header);
        rows = List.copyOf(rows);
    }

    /// A line for each row, without the header.
    public List<String> simple() {
        return rows.stream().map(row -> String.join(", ", row)).toList();
    }

    /// The characters of a frame. Each rule has its left end, its joint and its right end.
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

    /// With a frame: headers centred, cells to the right.
    public String drawn(Frame frame) {
        var widths = new int[header.size()];
        for (int i = 0; i < widths.length; i++) {
            int column = i;
            widths[i] = Math.max(
                    header.get(i).length(),
                    rows.stream().mapToInt(row -> width(row.get(column))).max().orElse(0));
        }
        var bar = frame.vertical;
        var out = new StringBuilder(rule(widths, frame, frame.top));
        for (int i = 0; i < widths.length; i++) {
            var title = header.get(i).toUpperCase(Locale.ROOT);
            int gap = widths[i] - title.length();
            // The odd blank of a centred title stands behind it.
            int right = gap - gap / 2;
            out.append(i == 0 ? bar + " " : " " + bar + " ")
                    .append(" ".repeat(gap - right))
                    .append(title)
                    .append(" ".repeat(right));
        }
        out.append(" " + bar + "\n").append(rule(widths, frame, frame.middle));
        for (var row : rows) {
            for (int i = 0; i < widths.length; i++) {
                out.append(i == 0 ? bar + " " : " " + bar + " ")
                        .append(" ".repeat(widths[i] - width(row.get(i))))
                        .append(row.get(i));
            }
            out.append(" " + bar + "\n");
        }
        return out.append(rule(widths, frame, frame.bottom)).toString();
    }

    private static int width(String text) {
        return text.codePointCount(0, text.length());
    }

    private static String rule(int[] widths, Frame frame, String joints) {
        return Arrays.stream(widths)
                .mapToObj(width -> frame.horizontal.repeat(width + 2))
                .collect(
                        Collectors.joining(joints.substring(1, 2), joints.substring(0, 1), joints.substring(2) + "\n"));
    }
}
