package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.limits.LimitsFile;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What the Helm chart renders for alerts, the dashboard and limits.
@Tag("interop")
@Tag("release")
class ChartMonitoringInteropTest {
    private static final Path CHART = Program.repository().resolve("packaging/helm/cetera");
    private static final String ENABLE_RULES = "--set=serviceMonitor.enabled=true,prometheusRule.enabled=true";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Job helm(String... arguments) throws Exception {
        var helm = ReferencePrograms.path("helm", "helm").toString();
        var command = new ArrayList<>(List.of("env", "-i", "HOME=" + scope.directory(), helm));
        command.addAll(List.of("template", "db", CHART.toString(), "--namespace=prod", "--set=allowOpenAccess=true"));
        command.addAll(List.of(arguments));
        return new Job(scope.directory(), command);
    }

    private JsonElement render(String template, String setting) throws Exception {
        return Yaml.parse(
                helm("--show-only=templates/" + template + ".yaml", setting).result());
    }

    @Test
    void rulesAndDashboardAreOffByDefault() throws Exception {
        assertThat(helm().result()).doesNotContain("PrometheusRule", "grafana_dashboard");
        var withoutServiceMonitor = helm("--set=prometheusRule.enabled=true");
        assertThat(withoutServiceMonitor.exitCode()).isOne();
        assertThat(withoutServiceMonitor.log()).contains("needs serviceMonitor.enabled");
    }

    @Test
    void theRulesSelectOnlyTheJobsOfTheirRelease() throws Exception {
        var spec = Yaml.get(
                render("prometheusrule", ENABLE_RULES + ",prometheusRule.runbookBaseUrl=https://a.invalid/"), "spec");
        var rules = Yaml.list(spec, "groups").stream().flatMap(group -> Yaml.list(group, "rules").stream());
        var unscoped =
                Pattern.compile("\\b(etcd|cetera)_\\w++(?!\\{namespace=\"prod\",job=~\"db-cetera-\\(etcd\\|backup)");
        assertThat(rules).isNotEmpty().allSatisfy(rule -> {
            assertThat(Yaml.text(rule, "expr")).doesNotContainPattern(unscoped);
            assertThat(Yaml.text(rule, "annotations.runbook_url")).startsWith("https://a.invalid/docs/");
        });
        var file = Files.writeString(scope.directory().resolve("rules.json"), spec.toString());
        var promtool = ReferencePrograms.path("promtool", "promtool").toString();
        assertThat(Job.run(scope.directory(), promtool, "check", "rules", file.toString()))
                .contains("SUCCESS");

        var jobLabel = Yaml.text(render("servicemonitor", ENABLE_RULES), "spec.jobLabel");
        assertThat(helm(ENABLE_RULES, "--set=backup.to=s3://backups/a").result())
                .containsOnlyOnce(jobLabel + ": db-cetera-etcd\n")
                .contains("kind: Service\nmetadata:\n  name: db-cetera-backup\n");
    }

    @Test
    void alertFiresForAPrometheusJobThatNeverHadATarget() throws Exception {
        var rules = Yaml.get(render("prometheusrule", ENABLE_RULES + ",backup.to=s3://backups/a"), "spec");
        var cases = new AlertCases();
        cases.addLastingFault("CeteraMembersDown", "up{namespace='prod',job='db-cetera-etcd'} _ 1");
        cases.addLastingFault(
                "CeteraBackupRecorderDown", "cetera_backup_revision{namespace='prod',job='db-cetera-backup'} _ 1");
        cases.run(scope.directory(), rules.toString());

        assertThat(render("prometheusrule", ENABLE_RULES).toString()).doesNotContain("absent(cetera_backup");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{user: batch, writes-per-second: 0.5}",
                "{user: batch, writes-per-second: -1}",
                "{user: batch, max-bytes: 1GiB}",
                "{user: '', writes-per-second: 1}",
                "{prefix: /a/, max-bytes: 200mb}",
                "{prefix: /a/, max-keys: 1k}",
                "{address: 10.0.0.0/8, writes-per-second: 5}",
                "{prefix: /a/}",
                "{max-keys: 1}",
                "{prefix: /a/, max-keys: 1}, {prefix: /a/, max-keys: 2}"
            })
    void helmRefusesTheLimitsThatAMemberRefuses(String entries) throws Exception {
        var values = Files.writeString(scope.directory().resolve("values.yaml"), "limits: [" + entries + "]");

        assertThatThrownBy(() -> LimitsFile.load(values)).hasMessageContaining("line 1");
        var result = helm("--values=" + values);
        assertThat(result.exitCode()).isOne();
        assertThat(result.log()).contains("limits");
    }

    @Test
    void aMemberLoadsTheLimitsThatHelmAccepts() throws Exception {
        var values = Files.writeString(scope.directory().resolve("values.yaml"), """
                limits:
                  - {prefix: "", max-bytes: 1.5 GB, max-keys: 100000000000}
                  - {address: "::1", user: a, prefix: "1", read-bytes-per-second: 1024, writes-per-second: "0"}
                  - {address: 10.0.0.7, writes-per-second: 5}
                """);
        var text = Yaml.get(render("limits", "--values=" + values), "data")
                .getAsJsonObject()
                .get("limits.yaml");

        assertThat(LimitsFile.load(Files.writeString(values, text.getAsString())))
                .hasSize(5);
    }

    /// Tools such as Argo CD run the job before they create anything, and may know nothing of the cluster's APIs.
    @Test
    void leaveHookRunsBeforeTheReleasesOtherResourcesExist() throws Exception {
        var pod = Yaml.get(
                render("leave", "--set=auth.rootSecretName=root,tls.client.certManager=true"), "spec.template.spec");
        var references = Pattern.compile("\"(secret|secretKeyRef|configMapKeyRef)\":\\{[^}]*}")
                .matcher(pod.toString());

        assertThat(references.results().map(MatchResult::group))
                .hasSize(3)
                .allMatch(reference -> reference.contains("\"optional\":true"));
        assertThat(Job.run(
                        scope.directory(), "env", "-i", "/bin/bash", "-ec", Yaml.text(pod, "containers.0.command.2")))
                .isEmpty();
    }

    @Test
    void grafanaConfigMapHoldsTheDashboardUnchanged() throws Exception {
        var configMap = render("dashboard", "--set=grafanaDashboard.enabled=true");
        assertThat(Yaml.text(configMap, "metadata.labels.grafana_dashboard")).isEqualTo("1");
        assertThat(Yaml.get(configMap, "data")
                        .getAsJsonObject()
                        .get("cetera.json")
                        .getAsString()
                        .strip())
                .isEqualTo(Files.readString(CHART.resolve("monitoring/dashboard.json"))
                        .strip());
    }

    @Test
    void limitsReachTheMembersWithoutAChangeOfTheirPods() throws Exception {
        var values = "--values=" + Files.writeString(scope.directory().resolve("values.yaml"), """
                limits:
                  - {prefix: /registry/events/, max-bytes: 200MiB, max-keys: 10000000}
                """);
        var statefulSet = render("statefulset", values);
        assertThat(statefulSet).isEqualTo(render("statefulset", "--set=replicaCount=3"));

        var configMap = render("limits", values);
        assertThat(Yaml.get(configMap, "data")
                        .getAsJsonObject()
                        .get("limits.yaml")
                        .getAsString())
                .containsSubsequence("limits:\n", "max-bytes: 200MiB\n", "max-keys: 10000000\n", "/registry/events/");
        var pod = Yaml.get(statefulSet, "spec.template.spec");
        assertThat(Yaml.texts(pod, "containers.0.args")).contains("--limits-file=/etc/cetera/limits/limits.yaml");
        assertThat(Yaml.list(pod, "containers.0.volumeMounts"))
                .contains(Yaml.parse("{name: limits, mountPath: /etc/cetera/limits, readOnly: true}"));
        assertThat(Yaml.list(pod, "volumes"))
                .contains(
                        Yaml.parse("{name: limits, configMap: {name: " + Yaml.text(configMap, "metadata.name") + "}}"));

        var misspelled = helm("--set=limits[0].prefix=/a,limits[0].max-key=1");
        assertThat(misspelled.exitCode()).isOne();
        assertThat(misspelled.log()).contains("'max-key' not allowed");
    }
}
