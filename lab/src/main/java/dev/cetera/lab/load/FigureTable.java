package dev.cetera.lab.load;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/// A table with a row per figure and a column per server, both in the order of their first value. With two servers, a
/// last column gives their ratio. Confined to one thread.
final class FigureTable {
    static final int TITLE_WIDTH = 48;

    private static final int MIN_COLUMN_WIDTH = 12;

    private final Set<String> servers = new LinkedHashSet<>();
    private final Map<String, Map<String, Double>> rows = new LinkedHashMap<>();

    void add(String server, String title, double value) {
        servers.add(server);
        rows.computeIfAbsent(title, _ -> new LinkedHashMap<>()).put(server, value);
    }

    String text() {
        var out = new StringBuilder(" ".repeat(TITLE_WIDTH));
        servers.forEach(server -> out.append(cell(server, server)));
        out.append(servers.size() == 2 ? "    ratio\n" : "\n");
        rows.forEach((title, byServer) -> {
            out.append(title).append(" ".repeat(Math.max(0, TITLE_WIDTH - title.length())));
            for (String server : servers) {
                Double value = byServer.get(server);
                out.append(cell(server, value == null ? "" : String.format(Locale.ROOT, "%,.2f", value)));
            }
            var values = List.copyOf(byServer.values());
            if (values.size() == 2 && values.getLast() > 0) {
                out.append(String.format(Locale.ROOT, "    x%.2f", values.getFirst() / values.getLast()));
            }
            out.append('\n');
        });
        return out.toString();
    }

    private static String cell(String server, String text) {
        return " ".repeat(1 + Math.max(0, Math.max(MIN_COLUMN_WIDTH, server.length()) - text.length())) + text;
    }
}
