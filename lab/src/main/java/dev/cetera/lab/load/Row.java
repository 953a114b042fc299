package dev.cetera.lab.load;

import java.util.List;
import java.util.stream.Stream;

/// One row of the results table: a workload and its number of clients.
///
/// @param title the name on the command line, such as `put` or `put@16000`
record Row(String title, Workload workload, Settings settings) {
    /// The extra default rows, which measure puts with very few and very many clients.
    private static final List<String> EXTRA_ROWS = List.of("put@1", "put@100", "put@16000");

    /// Parses `workload` or `workload@clients`. Without a count, the number of clients comes from `settings`.
    static Row of(String title, Settings settings) {
        int separatorIndex = title.indexOf('@');
        if (separatorIndex < 0) {
            return new Row(title, Workload.ofTitle(title), settings);
        }
        try {
            int clients = Integer.parseInt(title.substring(separatorIndex + 1));
            return new Row(title, Workload.ofTitle(title.substring(0, separatorIndex)), settings.withClients(clients));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "workload " + title + ": expected a number of clients after the at sign", e);
        }
    }

    static List<Row> all(Settings settings) {
        return Stream.concat(Stream.of(Workload.values()).map(Workload::title), EXTRA_ROWS.stream())
                .map(title -> of(title, settings))
                .toList();
    }
}
