package dev.cetera.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.metrics.Metrics.Detail;
import dev.cetera.rpc.MethodTraits;
import io.grpc.MethodDescriptor.MethodType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class MetricsTest {
    private static final Pattern SAMPLE = Pattern.compile("(\\w+)(?:\\{(.*)\\})? (\\S+)");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

    /// Metrics of Go's allocator, which have no JVM equivalent.
    private static final Set<String> GO_ONLY_FAMILIES = Set.of(
            "go_memstats_buck_hash_sys_bytes",
            "go_memstats_frees_total",
            "go_memstats_gc_cpu_fraction",
            "go_memstats_gc_sys_bytes",
            "go_memstats_heap_objects",
            "go_memstats_heap_released_bytes",
            "go_memstats_last_gc_time_seconds",
            "go_memstats_lookups_total",
            "go_memstats_mallocs_total",
            "go_memstats_mcache_inuse_bytes",
            "go_memstats_mcache_sys_bytes",
            "go_memstats_mspan_inuse_bytes",
            "go_memstats_mspan_sys_bytes",
            "go_memstats_next_gc_bytes",
            "go_memstats_other_sys_bytes",
            "go_memstats_stack_inuse_bytes",
            "go_memstats_stack_sys_bytes");

    /// The parsed Prometheus text format.
    private static final class ParsedMetrics {
        final Map<String, String> types = new HashMap<>();
        final Map<String, Set<String>> labels = new HashMap<>();
        final Map<String, Set<String>> bounds = new HashMap<>();
        final Map<String, Double> values = new HashMap<>();

        ParsedMetrics(String text) {
            for (var line : text.lines().toList()) {
                if (line.startsWith("# TYPE ")) {
                    var words = line.split(" ", -1);
                    types.put(words[2], words[3]);
                } else if (!line.startsWith("#")) {
                    parseSample(line);
                }
            }
        }

        private void parseSample(String line) {
            var sample = SAMPLE.matcher(line);
            assertThat(sample.matches()).as(line).isTrue();
            var family = sample.group(1);
            for (var suffix : List.of("_bucket", "_sum", "_count")) {
                var baseName = family.endsWith(suffix) ? family.substring(0, family.length() - suffix.length()) : "";
                family = types.containsKey(baseName) ? baseName : family;
            }
            assertThat(types).as(line).containsKey(family);
            values.put(line.substring(0, line.lastIndexOf(' ')), Double.parseDouble(sample.group(3)));
            var label = LABEL.matcher(Objects.requireNonNullElse(sample.group(2), ""));
            while (label.find()) {
                if (label.group(1).equals("le")) {
                    bounds.computeIfAbsent(family, _ -> new LinkedHashSet<>()).add(label.group(2));
                } else {
                    labels.computeIfAbsent(family, _ -> new TreeSet<>()).add(label.group(1));
                }
            }
        }

        String buckets(String family) {
            var familyBounds = new ArrayList<>(bounds.getOrDefault(family, Set.of()));
            return familyBounds.isEmpty() ? "-" : familyBounds.getFirst() + "x" + (familyBounds.size() - 1);
        }
    }

    private static ParsedMetrics parseMetrics(Metrics metrics) {
        metrics.server.setMemberId(1);
        metrics.server.bindClusterVersion(() -> "3.3");
        MethodTraits.registerMetrics(KVGrpc.getServiceDescriptor(), metrics.grpc);
        metrics.grpc.recordRequest(MethodType.UNARY, "3.4");
        return new ParsedMetrics(metrics.registry().text());
    }

    private static List<String> etcdFamilies() throws IOException {
        try (var stream = MetricsTest.class.getResourceAsStream("/etcd-metrics.txt")) {
            return new String(Objects.requireNonNull(stream).readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        }
    }

    @Test
    void exportsEveryEtcdFamilyWithItsTypeLabelsAndBuckets() throws IOException {
        var parsed = parseMetrics(new Metrics(Detail.WITH_DURATIONS));
        var expected = new TreeSet<String>();
        var actual = new TreeSet<String>();
        for (var line : etcdFamilies()) {
            var name = line.substring(0, line.indexOf(' '));
            if (GO_ONLY_FAMILIES.contains(name)) {
                continue;
            }
            // Later releases add two buckets to this histogram.
            expected.add(name.contains("index_compaction_pause") ? line.replace("x12", "x14") : line);
            var labels = String.join(",", parsed.labels.getOrDefault(name, Set.of("-")));
            actual.add(name + " " + parsed.types.get(name) + " " + labels + " " + parsed.buckets(name));
        }
        assertThat(actual).isEqualTo(expected).hasSizeGreaterThan(80);
    }

    @Test
    void peerFamiliesAppearWithFirstPeerTraffic() {
        var metrics = new Metrics(Detail.BASIC);
        metrics.peers.sent(0xa1, 5);
        metrics.peers.received(0xa1, 7);
        metrics.peers.recordRoundTrip(0xa1, 1_000_000);
        var parsed = parseMetrics(metrics);
        assertThat(parsed.values)
                .containsEntry("etcd_network_peer_sent_bytes_total{To=\"a1\"}", 5.0)
                .containsEntry("etcd_network_peer_received_bytes_total{From=\"a1\"}", 7.0)
                .containsEntry("etcd_network_peer_sent_failures_total{To=\"a1\"}", 0.0)
                .containsEntry("etcd_network_peer_received_failures_total{From=\"a1\"}", 0.0)
                .containsEntry("etcd_network_peer_round_trip_time_seconds_count{To=\"a1\"}", 1.0);
        assertThat(parsed.buckets("etcd_network_peer_round_trip_time_seconds")).isEqualTo("0.0001x16");
    }

    @Test
    void histogramSumDoesNotOverflowLong() {
        var lifetimes = Histogram.seconds(1, 1);
        for (int i = 0; i < 3; i++) {
            lifetimes.observeNanos(Long.MAX_VALUE / 2);
        }
        var text = new StringBuilder("# TYPE lives histogram\n");
        lifetimes.write(text, "lives", "");
        assertThat(new ParsedMetrics(text.toString()).values.get("lives_sum")).isGreaterThan(1.3e10);
    }

    @Test
    void parsesProcessMemoryInBytes() {
        var status = "Name:\tjava\nVmPeak:\t 9000000 kB\nVmSize:\t 8000000 kB\nVmRSS:\t  123456 kB\nThreads:\t40\n";
        assertThat(ProcessMetrics.parseStatusBytes("VmSize", status)).isEqualTo(8_192_000_000.0);
        assertThat(ProcessMetrics.parseStatusBytes("VmRSS", status)).isEqualTo(126_418_944.0);
        assertThat(ProcessMetrics.parseStatusBytes("VmSwap", status)).isNaN();
    }

    @Test
    void readsTheAddressSpaceLimitAndTheNetworkCounters() {
        var limits = "Max open files    1024    4096    files\nMax address space    %s    unlimited    bytes\n";
        assertThat(ProcessMetrics.addressSpaceLimit(limits.replace("%s", "4096")))
                .isEqualTo(4096);
        assertThat(ProcessMetrics.addressSpaceLimit(limits.replace("%s", "unlimited")))
                .isEqualTo(0x1p64);
        var netstat = "TcpExt: A B\nTcpExt: 1 2\nIpExt: InOctets OutOctets\nIpExt: 30 40\n";
        assertThat(ProcessMetrics.ipCounter("InOctets", netstat)).isEqualTo(30);
        assertThat(ProcessMetrics.ipCounter("OutOctets", netstat)).isEqualTo(40);
        assertThat(ProcessMetrics.ipCounter("InOctets", "")).isNaN();
    }

    @Test
    void countsScrapesByOutcome() {
        var registry = new Metrics(Detail.BASIC).registry();
        var gauge = registry.gauge("broken", "Fails once.");
        gauge.bind(() -> {
            throw new IllegalStateException();
        });
        assertThatThrownBy(registry::scrape).isInstanceOf(IllegalStateException.class);
        gauge.set(0);
        var _ = registry.scrape();
        var _ = registry.scrape();
        assertThat(new ParsedMetrics(registry.scrape()).values)
                .containsEntry("promhttp_metric_handler_requests_in_flight", 1.0)
                .containsEntry("promhttp_metric_handler_requests_total{code=\"200\"}", 2.0)
                .containsEntry("promhttp_metric_handler_requests_total{code=\"500\"}", 1.0);
    }

    @Test
    void blockingRpcsAreTimedOnlyWithExtensiveMetrics() {
        var seriesPrefix = "grpc_server_handling_seconds_count{grpc_method=\"";
        assertThat(parseMetrics(new Metrics(Detail.BASIC)).values.keySet())
                .anyMatch(series -> series.startsWith(seriesPrefix + "Put"))
                .noneMatch(series -> series.startsWith(seriesPrefix + "Compact"));
        assertThat(parseMetrics(new Metrics(Detail.WITH_DURATIONS)).values.keySet())
                .anyMatch(series -> series.startsWith(seriesPrefix + "Compact"));
    }

    /// The families that the public dashboard for etcd queries.
    @Test
    void exportsFamiliesThatEtcdDashboardQueries() {
        assertThat(parseMetrics(new Metrics(Detail.BASIC)).types)
                .containsKeys(
                        "etcd_server_has_leader",
                        "grpc_server_started_total",
                        "grpc_server_handled_total",
                        "etcd_debugging_mvcc_db_total_size_in_bytes",
                        "etcd_disk_wal_fsync_duration_seconds",
                        "etcd_disk_backend_commit_duration_seconds",
                        "process_resident_memory_bytes",
                        "etcd_network_client_grpc_received_bytes_total",
                        "etcd_network_client_grpc_sent_bytes_total",
                        "etcd_server_proposals_failed_total",
                        "etcd_server_proposals_pending",
                        "etcd_server_proposals_committed_total",
                        "etcd_server_proposals_applied_total",
                        "etcd_server_leader_changes_seen_total",
                        "process_open_fds",
                        "go_goroutines");
    }

    /// A peer's status registers a counter under its lock, and a scrape reads that status.
    @Test
    void scrapeDoesNotDeadlockWithMetricRegistration() {
        var registry = new Registry();
        registry.gauge("active", "Waits.").bind(() -> {
            var _ = CompletableFuture.supplyAsync(() -> registry.counter("lost_total", "New."))
                    .orTimeout(30, TimeUnit.SECONDS)
                    .join();
            return 1;
        });

        assertThat(registry.text()).contains("active 1\n");
    }
}
