package dev.cetera.node.spi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.SteppedEngine.Settings;
import org.junit.jupiter.api.Test;

class MemberConfigTest {
    /// Zero must not mean a snapshot after every batch.
    @Test
    void aSnapshotCountOfZeroIsTheDefault() {
        assertThat(Settings.DEFAULTS.withSnapshotCount(0).config().snapshotCount())
                .isEqualTo(100_000);
        assertThat(Settings.DEFAULTS.withSnapshotCount(7).config().snapshotCount())
                .isEqualTo(7);
    }

    @Test
    void negativeQuotaIsReportedUnchangedAndNotEnforced() {
        assertThat(Settings.DEFAULTS.withQuotaBytes(-1).config().reportedQuotaBytes())
                .isEqualTo(-1);
        assertThat(Settings.DEFAULTS.withQuotaBytes(-1).config().effectiveQuotaBytes())
                .isEqualTo(Long.MAX_VALUE);
        assertThat(Settings.DEFAULTS.withQuotaBytes(0).config().reportedQuotaBytes())
                .isEqualTo(2L << 30);
    }
}
