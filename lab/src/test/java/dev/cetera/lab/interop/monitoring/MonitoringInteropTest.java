package dev.cetera.lab.interop.monitoring;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.physicalCompactionRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;
import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.backup.BackupProcess;
import dev.cetera.prometheus.MemberMetrics;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The metrics beside those of etcd 3.7, and the alerts and the dashboard in a real Prometheus.
@Tag("interop")
class MonitoringInteropTest {
    private static final Path MONITORING = Program.repository().resolve("packaging/helm/cetera/monitoring");
    private static final Path ALERTS = MONITORING.resolve("alerts.yaml");

    /// The metrics that `docs/monitoring.md` lists as absent.
    private static final Pattern ABSENT_METRICS = Pattern.compile("go_gc_gogc_percent"
            + "|go_gc_duration_seconds\\{quantile|go_memstats_(buck_hash|frees|gc_sys|heap_objects|heap_released"
            + "|last_gc|mallocs|mcache|mspan|next_gc|other_sys|stack)");

    /// Alerts whose condition depends on the test machine: on how busy it is, or on how full its disk is.
    private static final Set<String> MACHINE_DEPENDENT_ALERTS = Set.of(
            "etcdGRPCRequestsSlow",
            "etcdMemberCommunicationSlow",
            "etcdHighFsyncDurations",
            "etcdHighCommitDurations",
            "CeteraDiskSlow",
            "CeteraDiskAlmostFull");

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void exportsEverySeriesOfEtcdWithItsTypeLabelsAndBuckets() throws Exception {
        var etcd = Program.etcd("3.7");
        var cetera = Program.underTest().withFlags("--initial-cluster-release=3.7");
        var etcdCluster =
                scope.closing(Cluster.of(Files.createDirectory(scope.directory().resolve("etcd")), 3));
        var ceteraCluster = scope.closing(Cluster.of(scope.directory(), 3));
        for (var cluster : List.of(etcdCluster, ceteraCluster)) {
            cluster.start(Collections.nCopies(3, cluster == ceteraCluster ? cetera : etcd));
            generateLoad(cluster);
            var member = cluster.member(0);
            var connection = cluster.connection(member);
            var _ = connection
                    .lease(Cluster.WAIT_TIMEOUT)
                    .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build());
            var _ = connection.kv(Cluster.WAIT_TIMEOUT).compact(physicalCompactionRequest(5));
            var _ = connection.maintenance(Cluster.WAIT_TIMEOUT).defragment(DefragmentRequest.getDefaultInstance());
            assertThat(member.get("/readyz").statusCode()).isEqualTo(200);
            watch(member);
        }
        Await.await(
                "etcd has probed a peer",
                Cluster.WAIT_TIMEOUT,
                () -> seriesSignatures(etcdCluster).stream()
                        .anyMatch(signature -> signature.startsWith("etcd_network_peer_round_trip_time_seconds")));

        var missing = seriesSignatures(etcdCluster);
        assertThat(missing).hasSizeGreaterThan(500);
        missing.removeIf(ABSENT_METRICS.asPredicate());
        missing.removeAll(seriesSignatures(ceteraCluster));
        assertThat(missing).isEmpty();
        assertThat(seriesSignatures(ceteraCluster)).noneMatch(ABSENT_METRICS.asPredicate());

        var commitPrefix = "etcd_debugging_disk_backend_commit_";
        var sendLoopPrefix = "etcd_debugging_server_watch_send_loop_";
        Await.await(
                "the progress notification is counted",
                Cluster.WAIT_TIMEOUT,
                () -> !ceteraCluster
                        .member(0)
                        .get("/metrics")
                        .body()
                        .contains(sendLoopPrefix + "progress_duration_seconds_count 0"));
        var scrape = ceteraCluster.member(0).get("/metrics").body();
        var metrics = MemberMetrics.parse(scrape, commitPrefix, sendLoopPrefix, "process_", "cetera_disk_");
        assertThat(metrics.samples())
                .filteredOn(sample -> !sample.name().endsWith("_bucket"))
                .hasSizeGreaterThan(15)
                .allMatch(sample -> sample.value() > 0);
    }

    /// Has a member send each kind of watch response.
    private static void watch(Member member) throws Exception {
        try (var client = Client.builder()
                        .endpoints(member.endpoint())
                        .timeout(Cluster.WAIT_TIMEOUT)
                        .connect();
                var batches = client.watch().open(KeyRange.prefix("w"), WatchOption.DEFAULTS.withProgress())) {
            client.kv().put("w", "1");
            assertThat(batches.poll(Cluster.WAIT_TIMEOUT).orElseThrow().isProgress())
                    .isFalse();
            Await.await("a progress notification", Cluster.WAIT_TIMEOUT, () -> {
                client.watch().requestProgress();
                return batches.poll(Duration.ofSeconds(1)).isPresent();
            });
        }
    }

    /// Returns the type lines and the series of all members, without label values other than bucket bounds.
    private static Set<String> seriesSignatures(Cluster cluster) throws Exception {
        var signatures = new TreeSet<String>();
        for (var member : cluster.members()) {
            for (var line : member.get("/metrics").body().lines().toList()) {
                if (line.startsWith("# TYPE ")) {
                    signatures.add(line);
                } else if (!line.startsWith("#")) {
                    signatures.add(line.substring(0, line.lastIndexOf(' ')).replaceAll("(?<![{,]le)=\"[^\"]*\"", ""));
                }
            }
        }
        return signatures;
    }

    private static void generateLoad(Cluster cluster) {
        for (var member : cluster.members()) {
            for (int i = 0; i < 5; i++) {
                put(cluster, member, "/app/" + i, 100);
                var range = RangeRequest.newBuilder().setKey(copyFromUtf8("/app/" + i));
                var _ = cluster.connection(member).kv(Cluster.WAIT_TIMEOUT).range(range.build());
            }
        }
    }

    private static void put(Cluster cluster, Member member, String key, int bytes) {
        var request = PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(ByteString.copyFrom(new byte[bytes]));
        var _ = cluster.connection(member).kv(Cluster.WAIT_TIMEOUT).put(request.build());
    }

    @Test
    void everyAlertHasAFiringAndANonFiringPromtoolCase() throws Exception {
        String cases;
        try (var in = Objects.requireNonNull(getClass().getResourceAsStream("alerts-test.yaml"))) {
            cases = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
        var alerts = findGroups("- alert: (\\w+)", Files.readString(ALERTS));
        assertThat(findGroups("- alertname: (\\w+)\\s+eval_time: \\w+\\s+exp_alerts:\\s+- ", cases))
                .isNotEmpty()
                .isEqualTo(alerts);
        assertThat(findGroups("alertname: (\\w+), eval_time: \\w+, exp_alerts: \\[]", cases))
                .isEqualTo(alerts);

        Files.copy(ALERTS, scope.directory().resolve("alerts.yaml"));
        var file = Files.writeString(scope.directory().resolve("alerts-test.yaml"), cases);
        var promtool = ReferencePrograms.path("promtool", "promtool").toString();
        var process = new ProcessBuilder(promtool, "test", "rules", file.toString())
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private static Set<String> findGroups(String pattern, String text) {
        var captures = new TreeSet<String>();
        Pattern.compile(pattern).matcher(text).results().forEach(match -> captures.add(match.group(1)));
        return captures;
    }

    @Test
    @Tag("release")
    void prometheusEvaluatesEveryRuleAndDashboardQuery() throws Exception {
        var directory = scope.directory();
        var ca = new TestCa(directory, "ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var limits = Files.writeString(directory.resolve("limits.yaml"), """
                limits:
                  - prefix: /limited/
                    max-bytes: 1000
                """);
        var cluster = scope.closing(Cluster.withTls(tls, directory, 3, "--initial-cluster-release=latest"));
        cluster.start(cluster.members().stream()
                .map(member -> Program.underTest()
                        .withFlags("--limits-file=" + limits, "--audit-log-path=" + member.log() + ".audit"))
                .toList());
        var prometheus =
                scope.closing(new Prometheus(directory, configuration(cluster, tls, startRecorder(cluster, tls))));
        awaitResult(prometheus, "count(count_over_time(up[1m]) > 1 and up == 1) == 4");
        generateLoad(cluster);
        awaitResult(prometheus, "count(increase(grpc_server_started_total{grpc_method='Put'}[1m]) > 0) == 3");
        Await.await(
                "every rule is evaluated",
                Cluster.WAIT_TIMEOUT,
                () -> prometheus.rules().stream()
                        .allMatch(rule -> rule.get("health").getAsString().equals("ok")));

        // No condition holds, so no alert is even pending.
        var rules = prometheus.rules();
        assertThat(rules).extracting(rule -> rule.get("name").getAsString()).containsAll(MACHINE_DEPENDENT_ALERTS);
        var expressions = new ArrayList<String>();
        for (var rule : rules) {
            var expression = rule.get("query").getAsString();
            expressions.add(expression);
            if (!MACHINE_DEPENDENT_ALERTS.contains(rule.get("name").getAsString())) {
                assertThat(prometheus.query(expression)).as(expression).isEmpty();
            }
        }

        // Some series and panels need growth, a refusal or an alarm.
        var member = cluster.member(0);
        put(cluster, member, "/app/large", 1 << 20);
        assertThatThrownBy(() -> put(cluster, member, "/limited/a", 2000)).hasMessageContaining("RESOURCE_EXHAUSTED");
        var alarm = AlarmRequest.newBuilder().setAction(AlarmAction.ACTIVATE).setMemberID(cluster.idOf(member, member));
        for (var type : List.of(AlarmType.NOSPACE, AlarmType.CORRUPT)) {
            var _ = cluster.connection(member)
                    .maintenance(Cluster.WAIT_TIMEOUT)
                    .alarm(alarm.setAlarm(type).build());
        }
        awaitResult(prometheus, "count(ALERTS{alertname=~'Cetera(NoSpace|Corrupt)Alarm'}) == 2");

        var panels = dashboardQueries();
        assertThat(panels).hasSizeGreaterThan(20);
        expressions.addAll(panels);
        var selectors = findGroups("(\\w+\\{[^}]*})", String.join("\n", expressions));
        // etcd's rules aggregate over this label.
        selectors.add("etcd_network_peer_sent_failures_total{To!=''}");
        selectors.removeIf(selector -> selector.startsWith("ALERTS"));
        var absent = new ArrayList<String>();
        for (var selector : selectors) {
            if (prometheus.query(selector).isEmpty()) {
                absent.add(selector);
            }
        }
        assertThat(absent).isEmpty();
        for (var query : panels) {
            awaitResult(prometheus, query);
        }
    }

    /// Starts a recorder with a spool, waits for its first snapshot, and returns the address of its metrics.
    private String startRecorder(Cluster cluster, ClusterTls tls) throws Exception {
        String address;
        try (var freePort = LoopbackPorts.reserve()) {
            address = "127.0.0.1:" + freePort.getLocalPort();
        }
        var directory = scope.directory();
        scope.closing(BackupProcess.start(
                        directory,
                        cluster.members(),
                        "--listen-metrics=" + address,
                        "--encrypt-to="
                                + AgeKeyFile.create(directory.resolve("key.txt"))
                                        .recipient(),
                        "--spool-dir=" + directory.resolve("spool"),
                        "--cacert=" + tls.caFile(),
                        "--cert=" + tls.certificate(),
                        "--key=" + tls.key()))
                .awaitRestorable(1, 1);
        return address;
    }

    private static String configuration(Cluster cluster, ClusterTls tls, String recorderAddress) {
        var members = cluster.members().stream()
                .map(member -> "'127.0.0.1:" + member.advertisedClientPort() + "'")
                .toList();
        var etcdAlerts = ReferencePrograms.path("etcd-alerts", "etcd-alerts.json");
        return """
                global: {scrape_interval: 1s, evaluation_interval: 1s}
                rule_files: ['%s', '%s']
                scrape_configs:
                  - job_name: etcd
                    scheme: https
                    tls_config: {ca_file: '%s', cert_file: '%s', key_file: '%s'}
                    static_configs: [{targets: %s}]
                  - job_name: cetera-backup
                    static_configs: [{targets: ['%s']}]
                """.formatted(ALERTS, etcdAlerts, tls.caFile(), tls.certificate(), tls.key(), members, recorderAddress);
    }

    /// Returns the queries of the panels, and the selectors of the variables, with all values selected.
    private static List<String> dashboardQueries() throws Exception {
        var text = Files.readString(MONITORING.resolve("dashboard.json"))
                .replace("$__rate_interval", "1m")
                .replaceAll("\\$(job|namespace)", ".*");
        var dashboard = JsonParser.parseString(text).getAsJsonObject();
        var queries = new ArrayList<String>();
        for (var panel : dashboard.getAsJsonArray("panels")) {
            if (panel.getAsJsonObject().has("targets")) {
                panel.getAsJsonObject()
                        .getAsJsonArray("targets")
                        .forEach(target ->
                                queries.add(target.getAsJsonObject().get("expr").getAsString()));
            }
        }
        for (var variable : dashboard.getAsJsonObject("templating").getAsJsonArray("list")) {
            var query = variable.getAsJsonObject().get("query").getAsString();
            queries.addAll(findGroups("label_values\\((.*), \\w+\\)", query));
        }
        return queries;
    }

    private static void awaitResult(Prometheus prometheus, String query) {
        Await.await(query, Cluster.WAIT_TIMEOUT, () -> !prometheus.query(query).isEmpty());
    }
}
