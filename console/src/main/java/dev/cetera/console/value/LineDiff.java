package dev.cetera.console.value;

import com.github.difflib.DiffUtils;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The changed lines between two texts, with some context. Immutable.
///
/// @param truncated whether the texts differ in more lines than are compared
public record LineDiff(List<Line> lines, boolean truncated) {
    /// The maximum number of lines to compare. The algorithm takes quadratic time in the worst case.
    private static final int MAX_LINES = 3000;

    private static final int MAX_LINE_CHARS = 2000;
    private static final int MAX_VALUE_CHARS = 8 << 20;
    private static final int CONTEXT = 3;

    /// The type of a diff line.
    public enum Change {
        SAME,
        REMOVED,
        ADDED,
        SKIPPED
    }

    /// A line of either text, or a note on unchanged lines that were skipped.
    public record Line(Change change, String text) {}

    /// Compares two values as they are displayed, with JSON indented and Kubernetes objects decoded.
    public static LineDiff ofValues(byte[] before, byte[] after) {
        var old = new DecodedValue(before);
        var current = new DecodedValue(after);
        var diff = of(old, current, null);
        // Formatting can hide a difference, such as one in white space.
        return diff.lines.isEmpty() ? of(old, current, DecodedValue.Format.TEXT) : diff;
    }

    private static LineDiff of(DecodedValue before, DecodedValue after, DecodedValue.@Nullable Format format) {
        var current = after.render(format, MAX_VALUE_CHARS);
        // An empty value has no format to follow, as after a deletion.
        var old = before.render(current.text().isEmpty() ? format : current.format(), MAX_VALUE_CHARS);
        var diff = of(old.text(), current.text());
        return new LineDiff(diff.lines, diff.truncated || old.truncated() || current.truncated());
    }

    /// Compares two texts.
    public static LineDiff of(String before, String after) {
        var old = split(before);
        var current = split(after);
        int commonPrefix = 0;
        while (commonPrefix < old.size()
                && commonPrefix < current.size()
                && old.get(commonPrefix).equals(current.get(commonPrefix))) {
            commonPrefix++;
        }
        int commonSuffix = 0;
        while (commonSuffix < Math.min(old.size(), current.size()) - commonPrefix
                && old.get(old.size() - 1 - commonSuffix).equals(current.get(current.size() - 1 - commonSuffix))) {
            commonSuffix++;
        }
        boolean truncated = Math.max(old.size(), current.size()) - commonSuffix - commonPrefix > MAX_LINES;
        var patch = DiffUtils.diff(
                old.subList(commonPrefix, Math.min(old.size() - commonSuffix, commonPrefix + MAX_LINES)),
                current.subList(commonPrefix, Math.min(current.size() - commonSuffix, commonPrefix + MAX_LINES)),
                new MyersDiffWithLinearSpace<>());
        var lines = new ArrayList<Line>();
        int position = 0;
        for (var delta : patch.getDeltas()) {
            int start = commonPrefix + delta.getSource().getPosition();
            addUnchanged(lines, old.subList(position, start), lines.isEmpty() ? 0 : CONTEXT, CONTEXT);
            // The algorithm may report a replacement as an insertion and then a deletion.
            int insertIndex = lines.size();
            while (insertIndex > 0 && lines.get(insertIndex - 1).change() == Change.ADDED) {
                insertIndex--;
            }
            add(
                    lines.subList(insertIndex, insertIndex),
                    Change.REMOVED,
                    delta.getSource().getLines());
            add(lines, Change.ADDED, delta.getTarget().getLines());
            position = start + delta.getSource().size();
        }
        if (!lines.isEmpty() && !truncated) {
            addUnchanged(lines, old.subList(position, old.size()), CONTEXT, 0);
        }
        return new LineDiff(lines, truncated);
    }

    /// Splits at line feeds, and splits long lines again so that a change in one does not show all of it.
    private static List<String> split(String text) {
        var lines = new ArrayList<String>();
        for (var line : text.isEmpty() ? new String[0] : text.split("\n", -1)) {
            int start = 0;
            do {
                lines.add(line.substring(start, Math.min(line.length(), start + MAX_LINE_CHARS)));
                start += MAX_LINE_CHARS;
            } while (start < line.length());
        }
        return lines;
    }

    private static void addUnchanged(List<Line> lines, List<String> unchanged, int head, int tail) {
        int skipped = unchanged.size() - head - tail;
        if (skipped <= 1) {
            add(lines, Change.SAME, unchanged);
            return;
        }
        add(lines, Change.SAME, unchanged.subList(0, head));
        lines.add(new Line(Change.SKIPPED, skipped + " unchanged lines"));
        add(lines, Change.SAME, unchanged.subList(head + skipped, unchanged.size()));
    }

    private static void add(List<Line> lines, Change change, List<String> texts) {
        texts.forEach(text -> lines.add(new Line(change, text)));
    }
}
