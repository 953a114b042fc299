package dev.cetera.lab.failover;

import java.util.ArrayList;
import java.util.List;

/// Formats what each route achieves with both servers while its member is cut off. Stateless.
final class GainTable {
    private GainTable() {}

    static String format(List<Route> routes, Verdict.Run run) {
        var table = new StringBuilder("""
                While one member is cut off. All new writes succeed from the given time after the cut or HAProxy's drop.
                | Client | Path | Writes | With etcd | Watch goes on | With etcd | Lock kept | With etcd |
                |---|---|---|---|---|---|---|---|
                """);
        var sides = List.of(run.cetera(), run.etcd());
        for (var route : routes) {
            var cells = new ArrayList<>(
                    List.of(route.client().toString(), route.path().toString()));
            sides.forEach(side -> cells.add(side.recoveries().getOrDefault(route, "-")));
            for (var expectation : List.of(Application.WATCHES_DURING_FAULT, Application.KEEPS_LOCK)) {
                for (var side : sides) {
                    var tally = side.tallies().get(new Outcomes.Key(expectation, Application.name(route, false)));
                    cells.add(tally == null ? "-" : tally.held() > 0 ? "yes" : "no");
                }
            }
            table.append("| ").append(String.join(" | ", cells)).append(" |\n");
        }
        return table.toString();
    }
}
