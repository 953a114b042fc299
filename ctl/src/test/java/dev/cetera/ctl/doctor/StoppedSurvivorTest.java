package dev.cetera.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.recovery.RecoveryPlan;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoppedSurvivorTest {
    /// No host has an address of 203.0.113.0/24, which is reserved for documentation.
    @ParameterizedTest
    @CsvSource({
        "http://127.0.0.1:1, , false",
        "http://203.0.113.9:1, , true",
        "http://127.0.0.1:1, http://127.0.0.1:2, true",
        "http://127.0.0.1:1, http://localhost:2380, false",
        "http://[::1]:1, http://[0::1]:1, false"
    })
    void aMoveShowsInTheLastStartOrInTheHostsAddresses(String listed, @Nullable String advertised, boolean hasMoved) {
        var self = MemberReport.newBuilder().setID(1).build();
        var plan = new RecoveryPlan(self, List.of(Member.of(1, List.of(listed), "a")), Map.of(), 0);
        var settings = RecoveryFiles.Settings.NONE.withPeerUrls(advertised == null ? List.of() : List.of(advertised));

        assertThat(StoppedSurvivor.hasMoved(plan, settings)).isEqualTo(hasMoved);
    }
}
