package dev.cetera.lab.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Compares the sides in one or more runs of a scenario. Immutable.
record Verdict(List<Run> runs) {
    static final String KEEPS_RUNNING = "process keeps running";

    /// A repetition takes further paths only while it has fewer routes. Its load is then too low to cause a difference.
    private static final int REPEATED_ROUTES = 8;

    record Run(List<Route> routes, Side.Result cetera, Side.Result etcd) {
        /// Returns the outcomes that both sides have, and that rank lower with Cetera.
        List<Outcomes.Key> worse() {
            return cetera.tallies().keySet().stream()
                    .filter(key -> isWorse(key, cetera, etcd))
                    .toList();
        }

        private long betterCount() {
            return etcd.tallies().keySet().stream()
                    .filter(key -> isWorse(key, etcd, cetera))
                    .count();
        }

        private String describe(Outcomes.Key key) {
            var tally = cetera.tally(key);
            return key.subject()
                    + (tally.total() == 1
                            ? ""
                            : "(%d of %d, etcd %d)"
                                    .formatted(
                                            tally.held(),
                                            tally.total(),
                                            etcd.tally(key).held()));
        }

        /// Returns the proxies and client programs that exited on etcd's side.
        List<String> exitedBesideEtcd() {
            return etcd.tallies().entrySet().stream()
                    .filter(entry -> KEEPS_RUNNING.equals(entry.getKey().expectation())
                            && entry.getValue().held() == 0)
                    .map(entry -> entry.getKey().subject())
                    .toList();
        }
    }

    Verdict {
        runs = List.copyOf(runs);
    }

    /// Returns the outcomes that were worse in every run with Cetera than in any run with etcd.
    List<Outcomes.Key> alwaysWorse() {
        return runs.getFirst().worse().stream()
                .filter(key -> {
                    var relevant = runsWith(key);
                    return relevant.stream()
                            .allMatch(first ->
                                    relevant.stream().allMatch(second -> isWorse(key, first.cetera, second.etcd)));
                })
                .toList();
    }

    /// Returns the routes of the next run. There are none once each difference has failed to recur, or one has occurred
    /// `confirmations` times.
    List<Route> routesToRepeat(int confirmations) {
        var keys = alwaysWorse();
        var routes = new ArrayList<Route>();
        if (keys.stream().allMatch(key -> runsWith(key).size() < confirmations)) {
            for (var path : Route.PathKind.values()) {
                if (routes.size() < REPEATED_ROUTES) {
                    runs.getFirst().routes.stream()
                            .filter(route ->
                                    route.path() == path && keys.stream().anyMatch(key -> concerns(key, route)))
                            .forEach(routes::add);
                }
            }
        }
        return routes;
    }

    private List<Run> runsWith(Outcomes.Key key) {
        return runs.stream()
                .filter(run -> run.routes.stream().anyMatch(route -> concerns(key, route)))
                .toList();
    }

    private static boolean concerns(Outcomes.Key key, Route route) {
        return route.subjects().contains(key.subject());
    }

    private static boolean isWorse(Outcomes.Key key, Side.Result side, Side.Result baseline) {
        return side.tallies().containsKey(key)
                && baseline.tallies().containsKey(key)
                && side.tally(key).rank() < baseline.tally(key).rank();
    }

    /// Lists each run's differences, by expectation and error.
    String report() {
        var alwaysWorse = alwaysWorse();
        var text = new StringBuilder();
        for (int i = 0; i < runs.size(); i++) {
            var run = runs.get(i);
            text.append("  run %d: of %d outcomes, %d are worse and %d better%n"
                    .formatted(i + 1, run.cetera.tallies().size(), run.worse().size(), run.betterCount()));
            if (!run.exitedBesideEtcd().isEmpty()) {
                text.append("    exited beside etcd: %s%n".formatted(String.join(" ", run.exitedBesideEtcd())));
            }
            var groups = run.worse().stream()
                    .collect(Collectors.groupingBy(
                            key -> (alwaysWorse.contains(key)
                                            ? "WORSE x" + runsWith(key).size() + ": "
                                            : "did not recur: ")
                                    + key.expectation() + ": "
                                    + run.cetera.tally(key).error(),
                            TreeMap::new,
                            Collectors.toList()));
            groups.forEach((heading, keys) -> text.append("    %s%n      %s%n"
                    .formatted(heading, keys.stream().map(run::describe).collect(Collectors.joining(" ")))));
        }
        return text.toString();
    }
}
