package dev.cetera.lab.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.workload.OutcomeCounts.Row;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class OutcomeCountsTest {
    private static final OutcomeCounts SAMPLE = new OutcomeCounts(
            Map.of(OperationKind.PUT, new Row(1200, 3, 40), OperationKind.RANGE, new Row(7, 0, 0)), 5, 12, 345);

    @Test
    void toStringPrintsATable() {
        assertThat(SAMPLE.toString().lines().map(String::stripTrailing))
                .containsExactly(
                        "               answered   refused   unknown",
                        "PUT                1200         3        40",
                        "RANGE                 7         0         0",
                        "all                1207         3        40",
                        "5 watches on 12 streams: 345 events");
    }

    @Test
    void plusSumsTheCountsPerOperation() {
        var sum = SAMPLE.plus(new OutcomeCounts(
                Map.of(OperationKind.PUT, new Row(1, 1, 1), OperationKind.TXN, new Row(2, 0, 0)), 1, 1, 1));

        assertThat(sum.row(OperationKind.PUT)).isEqualTo(new Row(1201, 4, 41));
        assertThat(sum.row(OperationKind.TXN)).isEqualTo(new Row(2, 0, 0));
        assertThat(sum.total()).isEqualTo(new Row(1210, 4, 41));
        assertThat(sum.events()).isEqualTo(346);
    }
}
