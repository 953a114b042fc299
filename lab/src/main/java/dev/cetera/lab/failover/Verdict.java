package dev.cetera.lab.failover;

import dev.cetera.lab.failover.Outcomes.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Compares the sides in one or more runs of a scenario. Immutable.
record Verdict(List<Run> runs) {
    record Run(Side.Result cetera, Side.Result etcd) {
        /// Returns the outcomes that both sides have, and that rank lower with Cetera.
        List<Key> worse() {
            return cetera.tallies().entrySet().stream()
                    .filter(entry -> {
                        var baseline = etcd.tallies().get(entry.getKey());
                        return baseline != null && entry.getValue().rank() < baseline.rank();
                    })
                    .map(Map.Entry::getKey)
                    .toList();
        }

        private String describe(Key key) {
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
                    .filter(entry ->
                            Processes.KEEPS_RUNNING.equals(entry.getKey().expectation())
                                    && entry.getValue().held() == 0)
                    .map(entry -> entry.getKey().subject())
                    .toList();
        }
    }

    Verdict {
        runs = List.copyOf(runs);
    }

    /// Returns the outcomes that were worse in every run with Cetera than in any run with etcd.
    List<Key> confirmed() {
        var keys = new ArrayList<>(runs.getFirst().worse());
        for (var first : runs) {
            runs.forEach(second -> keys.retainAll(new Run(first.cetera, second.etcd).worse()));
        }
        return keys;
    }

    /// Returns the routes of the confirmed outcomes, or all routes if a process has exited.
    List<Route> routesToRepeat(List<Route> routes) {
        var keys = confirmed();
        return routes.stream()
                .filter(route -> keys.stream()
                        .anyMatch(key -> key.expectation().equals(Processes.KEEPS_RUNNING)
                                || key.subject().startsWith(route.toString())
                                || key.subject().startsWith(route.callSubject())))
                .toList();
    }

    /// Lists each run's differences, by expectation and error.
    String report() {
        var confirmed = confirmed();
        var text = new StringBuilder();
        for (int i = 0; i < runs.size(); i++) {
            var run = runs.get(i);
            text.append("  run %d: of %d outcomes, %d are worse and %d better%n"
                    .formatted(
                            i + 1,
                            run.cetera.tallies().size(),
                            run.worse().size(),
                            new Run(run.etcd, run.cetera).worse().size()));
            if (!run.exitedBesideEtcd().isEmpty()) {
                text.append("    exited beside etcd: %s%n".formatted(String.join(" ", run.exitedBesideEtcd())));
            }
            var groups = run.worse().stream()
                    .collect(Collectors.groupingBy(
                            key -> (confirmed.contains(key) ? "WORSE: " : "not confirmed: ") + key.expectation() + ": "
                                    + run.cetera.tally(key).error(),
                            TreeMap::new,
                            Collectors.toList()));
            groups.forEach((heading, keys) -> text.append("    %s%n      %s%n"
                    .formatted(heading, keys.stream().map(run::describe).collect(Collectors.joining(" ")))));
        }
        return text.toString();
    }
}
