package dev.cetera.lab.failover;

import java.util.ArrayList;
import java.util.List;

/// Formats what each route achieves with both servers while its member is cut off. Stateless.
final class GainTable {
    private GainTable() {}

    /// Returns one table for the first runs of all batches, in the order of [Route#ALL].
    static String format(List<Verdict.Run> runs) {
        var table = new StringBuilder("""
                While one member is cut off. All new writes succeed from the given time after the cut or HAProxy's drop.
                | Client | Path | Writes | Writes, etcd | Watch goes on | Watch, etcd | Lock kept | Lock, etcd |
                |---|---|---|---|---|---|---|---|
                """);
        for (var route : Route.ALL) {
            runs.stream().filter(run -> run.routes().contains(route)).forEach(run -> table.append(row(route, run)));
        }
        return table.toString();
    }

    private static String row(Route route, Verdict.Run run) {
        var sides = List.of(run.cetera(), run.etcd());
        var cells =
                new ArrayList<>(List.of(route.client().toString(), route.path().toString()));
        sides.forEach(side -> cells.add(side.recoveries().getOrDefault(route, "-")));
        for (var expectation : List.of(Application.WATCHES_DURING_FAULT, Application.KEEPS_LOCK)) {
            for (var side : sides) {
                var tally = side.tallies().get(new Outcomes.Key(expectation, Application.name(route, false)));
                cells.add(tally == null ? "-" : tally.held() > 0 ? "yes" : "no");
            }
        }
        return "| " + String.join(" | ", cells) + " |\n";
    }
}
