package dev.cetera.golang;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Splits the value of a list flag of etcdctl or a proxy, which Go reads as one line of CSV. Stateless.
public final class GoCsv {
    /// A quoted or a plain field, and what ends it.
    private static final Pattern FIELD =
            Pattern.compile("\\s*+(?:\"((?:[^\"]++|\"\")*+)\"|([^,\\n]*+))(\\s*+,|\\s*+\\z|\\r?\\n)");

    private GoCsv() {}

    /// Returns the fields without their quotes and the blanks around them. Where Go would report a misplaced quote,
    /// the quote stays. A line break ends the list, unless it is next to a comma.
    public static List<String> split(String text) {
        var fields = new ArrayList<String>();
        var matcher = FIELD.matcher(text);
        while (matcher.find()) {
            var quoted = matcher.group(1);
            fields.add((quoted == null ? matcher.group(2) : quoted.replace("\"\"", "\"")).strip());
            if (!matcher.group(3).endsWith(",")) {
                break;
            }
        }
        return List.copyOf(fields);
    }
}
