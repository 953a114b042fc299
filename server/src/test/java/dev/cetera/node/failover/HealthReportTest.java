package dev.cetera.node.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.failover.HealthReport.Candidacy;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HealthReportTest {
    private static HealthReport report(List<Long> heard, List<Long> stalled, Candidacy candidacy) {
        return new HealthReport(true, true, false, true, false, true, heard, heard, stalled, 600, candidacy);
    }

    private static List<Long> ids(int from, int to) {
        return LongStream.range(from, to).boxed().toList();
    }

    @Test
    void aReportFitsAMessageAndDecodesOnlyWhole() {
        for (int priority = -100; priority <= 100; priority++) {
            int heardCount = Math.floorMod(priority, HealthReport.MAX_PEERS + 1);
            var heard = ids(0, heardCount);
            var stalled = ids(0, HealthReport.MAX_PEERS + 1);
            var unlinked = ids(heardCount, HealthReport.MAX_PEERS);
            var running = report(heard, stalled, new Candidacy(priority, false, true, unlinked));
            var stopping = report(heard, stalled, new Candidacy(priority, true, false, unlinked));

            for (var report : List.of(running, stopping)) {
                assertThat(HealthReport.decode(report.encode())).isEqualTo(report);
                assertThat(report.encode()).hasSizeLessThanOrEqualTo(1024);
                for (int length = 0; length < report.encode().length; length++) {
                    assertThat(HealthReport.decode(Arrays.copyOf(report.encode(), length)))
                            .isNull();
                }
            }
        }
    }
}
