package dev.cetera.ctl.print;

import dev.cetera.console.value.LineDiff;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Formats the changes between two values. Stateless.
public final class DiffPrinter {
    private DiffPrinter() {}

    /// Returns the lines, each marked as in a unified diff.
    public static List<String> lines(LineDiff diff) {
        var lines = new ArrayList<String>();
        for (var line : diff.lines()) {
            lines.add(
                    switch (line.change()) {
                        case SAME -> "  " + line.text();
                        case REMOVED -> "- " + line.text();
                        case ADDED -> "+ " + line.text();
                        case SKIPPED -> "@ " + line.text();
                    });
        }
        if (diff.truncated()) {
            lines.add("@ too long to compare further");
        }
        return lines;
    }

    /// Appends the fields `diff` and `diffTruncated` to the open object.
    public static void addFields(JsonPrinter json, LineDiff diff) {
        json.name("diff").raw("[");
        var separator = "";
        for (var line : diff.lines()) {
            json.raw(separator).open().name("change").text(line.change().name().toLowerCase(Locale.ROOT));
            json.name("text").text(line.text()).close();
            separator = ",";
        }
        json.raw("]").name("diffTruncated").raw(diff.truncated());
    }
}
