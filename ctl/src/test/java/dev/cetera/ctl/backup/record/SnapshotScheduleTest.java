package dev.cetera.ctl.backup.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SnapshotScheduleTest {
    private static final long HOUR = 3_600_000;

    private final SnapshotSchedule schedule = new SnapshotSchedule(Duration.ofHours(1));

    @Test
    void aSnapshotIsDueAtTheStartAfterTheIntervalAndAfterAKnownAuthChange() {
        assertThat(schedule.isDue(HOUR, 0)).isTrue();
        schedule.recordSnapshot(new Destination.SnapshotInfo(HOUR, 7));
        assertThat(schedule.isDue(2 * HOUR - 1, 7)).isFalse();
        assertThat(schedule.isDue(2 * HOUR - 1, AuthFingerprint.UNKNOWN)).isFalse();
        assertThat(schedule.isDue(HOUR, 8)).isTrue();
        assertThat(schedule.isDue(2 * HOUR, 7)).isTrue();
    }

    @Test
    void constantAuthChangesCauseABoundedNumberOfSnapshots() {
        int snapshots = 0;
        for (long now = HOUR; now < 11 * HOUR; now += 5_000) {
            if (schedule.isDue(now, 2 * now)) {
                schedule.recordSnapshot(new Destination.SnapshotInfo(now, 2 * now));
                snapshots++;
            }
        }
        int bound = 1 + SnapshotSchedule.AUTH_SNAPSHOT_BURST + 10 * SnapshotSchedule.AUTH_SNAPSHOT_RATE;
        assertThat(snapshots).isBetween(bound - 1, bound);
    }

    @Test
    void aChangeOfTheAuthStatusNeverWaits() {
        long fingerprint = 0;
        for (; schedule.isDue(HOUR, fingerprint); fingerprint += 2) {
            schedule.recordSnapshot(new Destination.SnapshotInfo(HOUR, fingerprint));
        }

        for (int change = 0; change < 10; change++) {
            fingerprint = AuthFingerprint.withStatus(fingerprint, change % 2 == 0);
            assertThat(schedule.isDue(HOUR, fingerprint)).isTrue();
            schedule.recordSnapshot(new Destination.SnapshotInfo(HOUR, fingerprint));
        }

        assertThat(schedule.isDue(HOUR, fingerprint + 2)).isFalse();
        assertThat(schedule.isDue(HOUR + HOUR / SnapshotSchedule.AUTH_SNAPSHOT_RATE, fingerprint + 2))
                .isTrue();
    }
}
