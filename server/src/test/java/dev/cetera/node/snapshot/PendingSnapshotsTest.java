package dev.cetera.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.raft.Entry;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import org.junit.jupiter.api.Test;

class PendingSnapshotsTest {
    private final PendingSnapshots pendingSnapshots = new PendingSnapshots();

    private static InstallSnapshot to(long member) {
        return new InstallSnapshot(member, 1, 1, new Snapshot(SnapshotMeta.NONE, Entry.NO_DATA));
    }

    @Test
    void oneIsMadeAtATimeInTheOrderTheyCame() {
        assertThat(pendingSnapshots.next()).isNull();
        pendingSnapshots.add(to(2));
        pendingSnapshots.add(to(3));
        assertThat(pendingSnapshots.next()).isEqualTo(to(2));
        assertThat(pendingSnapshots.next()).isNull();
        pendingSnapshots.made();
        assertThat(pendingSnapshots.next()).isEqualTo(to(3));
    }

    @Test
    void whatIsTooManyIsNotTaken() {
        for (int i = 0; i < PendingSnapshots.MAX_WAITING; i++) {
            assertThat(pendingSnapshots.add(to(i))).isTrue();
        }
        assertThat(pendingSnapshots.add(to(99))).isFalse();
        pendingSnapshots.next();
        assertThat(pendingSnapshots.add(to(99))).isTrue();
    }

    @Test
    void theLogIsHeldWhileOneIsUnderWayAndHalfAMinuteAfterItHasArrived() {
        assertThat(pendingSnapshots.holdTheLog(0)).isFalse();
        pendingSnapshots.left();
        assertThat(pendingSnapshots.holdTheLog(0)).isTrue();
        pendingSnapshots.ended(true, 1_000);
        assertThat(pendingSnapshots.holdTheLog(1_000 + PendingSnapshots.HELD_AFTER_NANOS - 1))
                .isTrue();
        assertThat(pendingSnapshots.holdTheLog(1_000 + PendingSnapshots.HELD_AFTER_NANOS))
                .isFalse();
    }

    @Test
    void oneThatFailedHoldsNothing() {
        pendingSnapshots.left();
        pendingSnapshots.left();
        pendingSnapshots.ended(false, 0);
        assertThat(pendingSnapshots.holdTheLog(0)).isTrue();
        pendingSnapshots.ended(false, 0);
        assertThat(pendingSnapshots.holdTheLog(0)).isFalse();
    }

    @Test
    void theLogIsHeldFromTheMomentThatOneIsAskedFor() {
        pendingSnapshots.add(to(2));
        assertThat(pendingSnapshots.holdTheLog(0)).as("it waits").isTrue();
        pendingSnapshots.next();
        assertThat(pendingSnapshots.holdTheLog(0)).as("it is made").isTrue();
        pendingSnapshots.left();
        pendingSnapshots.made();
        assertThat(pendingSnapshots.holdTheLog(0)).as("it is on its way").isTrue();
        pendingSnapshots.ended(false, 0);
        assertThat(pendingSnapshots.holdTheLog(0)).isFalse();
    }
}
