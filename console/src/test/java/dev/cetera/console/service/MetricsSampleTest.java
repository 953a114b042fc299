package dev.cetera.console.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.cetera.prometheus.MemberMetrics;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MetricsSampleTest {
    private static MetricsSample sample(long millis, int requests, int fastFsyncs, int totalFsyncs) {
        var text = """
                # TYPE grpc_server_started_total counter
                grpc_server_started_total{grpc_method="Put"} %d
                grpc_server_started_total{grpc_method="Range"} 5
                etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} %d
                etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} %d
                etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} %d
                etcd_server_quota_backend_bytes 2.147483648e+09
                unrelated NaN
                """.formatted(requests, fastFsyncs, totalFsyncs, totalFsyncs);
        return new MetricsSample(millis, text.lines().iterator());
    }

    @Test
    void sampleThatOverflowsADoubleIsSkipped() {
        assertThat(MemberMetrics.parse("a 1e999\nb 1e9\n", "").samples())
                .containsExactly(new MemberMetrics.Sample("b", "", 1e9));
    }

    @Test
    void ratesAndQuantilesCoverOnlyTheIntervalBetweenSamples() {
        var later = sample(2000, 130, 1050, 1100);
        var rates = later.since(sample(0, 100, 1000, 1000));
        assertThat(rates.requestsPerSecond()).isEqualTo(15);
        assertThat(rates.fsyncSeconds()).isCloseTo(0.00198, within(1e-9));
        assertThat(rates.latencySeconds()).isNull();
        assertThat(later.quota()).isEqualTo(2L << 30);
    }

    @Test
    void counterResetYieldsNoRates() {
        assertThat(sample(2000, 1, 1, 1).since(sample(0, 100, 9, 9)))
                .isEqualTo(new MetricsSample.Rates(null, null, null));
    }

    @Test
    void theProgramIsKnownOnlyFromItsRuntime() {
        assertThat(Stream.of("go1.19.8", "java25.0.5", "other").map(runtime -> {
                    var line = "etcd_server_go_version{server_go_version=\"" + runtime + "\"} 1";
                    return new MetricsSample(0, line.lines().iterator()).program();
                }))
                .containsExactly("etcd", "cetera", "unknown");
        assertThat(sample(0, 1, 1, 1).program()).isEqualTo("unknown");
    }
}
