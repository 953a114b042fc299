package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class ReportTest {
    private final Result ceteraResult = result("cetera", 2_000, 1_000_000, new TreeMap<>());
    private final Result etcdResult = result("etcd", 1_000, 4_000_000, new TreeMap<>(Map.of("UNAVAILABLE: gone", 3L)));

    @Test
    void theTableComparesTwoServers() {
        assertThat(Report.figures(List.of(ceteraResult, etcdResult)).table().lines())
                .contains(
                        "| put: per second | 2,000 | 1,000 | 2.0 |",
                        "| put: p99 in ms | 1.00 | 4.00 | 0.25 |",
                        "| put: CPU per operation, µs | 50.0 | 100 | 0.5 |",
                        "| put: peak resident memory, MB | 200 | 200 | 1.0 |");
        assertThat(Report.errors(List.of(ceteraResult, etcdResult)).lines())
                .containsExactly("errors: etcd put: 3 x UNAVAILABLE: gone");
    }

    @Test
    void unknownServerFiguresArePrintedAsDashes() {
        var unknown = new Result("server", "put", 1_000_000_000, new Histogram(3), new TreeMap<>(), -1, 0, -1, -1);
        assertThat(Report.row(unknown).strip().replaceAll(" +", " "))
                .isEqualTo("put server 0 0.00 0.00 0.00 0.00 0.00 - 0.0 - - 0");
        assertThat(Report.figures(List.of(unknown)).table()).contains("| put: peak resident memory, MB | - |");
    }

    @Test
    void mergingRoundsSumsOperationsAndErrors() {
        Result merged = etcdResult.merge(etcdResult);
        assertThat(merged.operations()).isEqualTo(2_000);
        assertThat(merged.perSecond()).isEqualTo(1_000);
        assertThat(merged.serverMicrosPerOperation()).isEqualTo(100);
        assertThat(merged.errorCount()).isEqualTo(6);
    }

    @Test
    void roundsHaveMediansAndRanges() {
        var slower = result("cetera", 1_000, 1_000_000, new TreeMap<>());
        assertThat(Report.figures(List.of(ceteraResult, etcdResult, etcdResult, slower))
                        .table())
                .contains("| put: per second | 1,500 (1,000 to 2,000) | 1,000 (1,000 to 1,000) | 1.5 |");
    }

    @Test
    void csvHasAHeaderAndOneLinePerResult(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("results.csv");
        Report.writeCsv(file, List.of(ceteraResult, etcdResult));
        List<String> lines = Files.readAllLines(file);
        assertThat(lines).hasSize(3).allMatch(line -> line.split(",", -1).length == 15);
        assertThat(lines.get(1)).startsWith("put,cetera,2000,1.000,2000.0,1.0");
    }

    private static Result result(String server, int operations, long latencyNanos, Map<String, Long> errors) {
        var latency = new Histogram(5);
        latency.recordValueWithCount(latencyNanos, operations);
        return new Result(
                server, "put", 1_000_000_000, latency, errors, 100_000_000, 50_000_000, 100_000_000, 200_000_000);
    }
}
