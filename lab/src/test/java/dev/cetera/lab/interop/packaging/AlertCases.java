package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ReferencePrograms;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Builds cases for `promtool test rules`, with a sample every four minutes. Confined to its test's thread.
final class AlertCases {
    private static final int SAMPLES_PER_HOUR = 15;

    /// Longer than every range in the rules.
    private static final int FAULT_HOURS = 31;

    private final Map<String, StringBuilder> cases = new TreeMap<>();
    private final Set<String> alerts = new TreeSet<>();

    /// The cases of the alert that was named last.
    private StringBuilder text = new StringBuilder();

    /// Adds a fault that exists from the first scrape. The alert must fire without a break from the fifth hour until
    /// the fault ends, and must have resolved two hours later.
    ///
    /// @param series each a selector, its values during the fault, and those after it, in promtool's notation
    void addLastingFault(String alert, String... series) {
        alerts.add(alert);
        begin(alert);
        for (var spec : series) {
            var parts = spec.split(" ", -1);
            input(
                    parts[0],
                    parts[1] + "x" + FAULT_HOURS * SAMPLES_PER_HOUR + " " + parts[2] + "x" + 3 * SAMPLES_PER_HOUR);
        }
        text.append("    promql_expr_test:\n");
        expect("sum(count_over_time(" + firing(alert) + "[26h]))", FAULT_HOURS * 60 - 6, 26 * SAMPLES_PER_HOUR);
        expect("count(" + firing(alert) + ") or vector(0)", (FAULT_HOURS + 2) * 60, 0);
    }

    /// Adds a case in which the alert must fire at one time.
    ///
    /// @param series each a selector, a space, and its values in promtool's notation
    void expectFiringAt(int minute, String alert, String... series) {
        begin(alert);
        for (var spec : series) {
            var parts = spec.split(" ", 2);
            input(parts[0], parts[1]);
        }
        text.append("    promql_expr_test:\n");
        expect("count(" + firing(alert) + ")", minute, 1);
    }

    /// Returns the alerts that [#addLastingFault] has a case for.
    Set<String> alerts() {
        return alerts;
    }

    private void begin(String alert) {
        text = cases.computeIfAbsent(alert, _ -> new StringBuilder());
        text.append("  - interval: 4m\n    input_series:\n");
    }

    private void input(String selector, String values) {
        text.append("      - {series: \"%s\", values: \"%s\"}\n".formatted(selector, values));
    }

    private static String firing(String alert) {
        return "ALERTS{alertname='" + alert + "',alertstate='firing'}";
    }

    private void expect(String query, int minute, int value) {
        text.append("      - {expr: \"%s\", eval_time: %dm, exp_samples: [{labels: '{}', value: %d}]}\n"
                .formatted(query, minute, value));
    }

    /// Runs the cases of each alert with its rule alone, which saves most of the time.
    void run(Path directory, String rules) throws Exception {
        var command = new ArrayList<>(
                List.of(ReferencePrograms.path("promtool", "promtool").toString(), "test", "rules"));
        for (var group : Yaml.list(Yaml.parse(rules), "groups")) {
            for (var rule : Yaml.list(group, "rules")) {
                var alert = Yaml.text(rule, "alert");
                if (cases.containsKey(alert)) {
                    Files.writeString(
                            directory.resolve(alert + ".json"), "{groups: [{name: a, rules: [" + rule + "]}]}");
                    var head = "rule_files: [" + alert + ".json]\nevaluation_interval: 4m\ntests:\n";
                    command.add(Files.writeString(directory.resolve(alert + ".yaml"), head + cases.get(alert))
                            .toString());
                }
            }
        }
        assertThat(new Job(directory, command).result().lines().filter(line -> line.contains("SUCCESS")))
                .hasSize(cases.size());
    }
}
