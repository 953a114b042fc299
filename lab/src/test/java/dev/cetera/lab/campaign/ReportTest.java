package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.workload.OperationKind;
import dev.cetera.lab.workload.OutcomeCounts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class ReportTest {
    private static final CampaignStats ONE_ROUND = new CampaignStats(
            1,
            0,
            Map.of(OperationKind.PUT, new OutcomeCounts.Row(1000, 20, 3)),
            Map.of("kill one", 2),
            List.of(Duration.ofMillis(1500)),
            List.of(),
            70,
            5,
            2,
            1);

    @Test
    void reportSumsTheStatsOfAllRounds() {
        CampaignStats secondRound = new CampaignStats(
                1,
                1,
                Map.of(
                        OperationKind.PUT,
                        new OutcomeCounts.Row(1, 2, 3),
                        OperationKind.KEEP_ALIVE,
                        new OutcomeCounts.Row(4, 0, 0)),
                Map.of("kill one", 1, "inbound blocked", 1),
                List.of(Duration.ofMillis(500)),
                List.of(Duration.ofSeconds(2)),
                1,
                1,
                1,
                0);
        CampaignStats total = CampaignStats.NONE.plus(ONE_ROUND).plus(secondRound);
        assertThat(total.faultCount()).isEqualTo(4);
        assertThat(total.calls().get(OperationKind.PUT)).isEqualTo(new OutcomeCounts.Row(1001, 22, 6));
        assertThat(Report.of(total).replaceAll(" +", " "))
                .contains("put 1,001 22 6\n")
                .contains("keep alive 4 0 0\n")
                .contains("all 1,005 22 6\n")
                .contains("kill one 3\n")
                .contains("inbound blocked 1\n")
                .contains("elections: 2, min 0.50 s, p50 1.50 s, p90 1.50 s, max 1.50 s\n")
                .contains("watches: 71 events over 6 streams; snapshots to members: 1; databases compared: 3\n")
                .endsWith("2 rounds: no violations; 1 too complex to check completely\n");
    }

    @Test
    void reportPrintsNoneIfWritesNeverStalled() {
        assertThat(Report.of(ONE_ROUND))
                .contains("no write for more than an election timeout: none")
                .endsWith("no violations\n");
    }
}
