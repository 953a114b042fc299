package dev.cetera.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.raft.Entry;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import org.junit.jupiter.api.Test;

class PendingSnapshotsTest {
    private final PendingSnapshots pendingSnapshots = new PendingSnapshots();

    private static InstallSnapshot snapshotFor(long member) {
        return new InstallSnapshot(member, 1, 1, new Snapshot(SnapshotMeta.NONE, Entry.NO_DATA));
    }

    @Test
    void snapshotsAreCreatedOneAtATimeInRequestOrder() {
        assertThat(pendingSnapshots.next()).isNull();
        pendingSnapshots.add(snapshotFor(2));
        pendingSnapshots.add(snapshotFor(3));
        assertThat(pendingSnapshots.next()).isEqualTo(snapshotFor(2));
        assertThat(pendingSnapshots.next()).isNull();
        pendingSnapshots.creationFinished();
        assertThat(pendingSnapshots.next()).isEqualTo(snapshotFor(3));
    }

    @Test
    void requestIsRejectedWhenTheQueueIsFull() {
        for (int i = 0; i < PendingSnapshots.MAX_WAITING; i++) {
            assertThat(pendingSnapshots.add(snapshotFor(i))).isTrue();
        }
        assertThat(pendingSnapshots.add(snapshotFor(99))).isFalse();
        pendingSnapshots.next();
        assertThat(pendingSnapshots.add(snapshotFor(99))).isTrue();
    }

    @Test
    void logIsRetainedDuringATransferAndFor30SecondsAfterIt() {
        assertThat(pendingSnapshots.mustRetainLog(0)).isFalse();
        pendingSnapshots.sendStarted();
        assertThat(pendingSnapshots.mustRetainLog(0)).isTrue();
        pendingSnapshots.sendFinished(true, 1_000);
        assertThat(pendingSnapshots.mustRetainLog(1_000 + PendingSnapshots.RETAIN_AFTER_DELIVERY_NANOS - 1))
                .isTrue();
        assertThat(pendingSnapshots.mustRetainLog(1_000 + PendingSnapshots.RETAIN_AFTER_DELIVERY_NANOS))
                .isFalse();
    }

    @Test
    void failedTransferDoesNotRetainTheLog() {
        pendingSnapshots.sendStarted();
        pendingSnapshots.sendStarted();
        pendingSnapshots.sendFinished(false, 0);
        assertThat(pendingSnapshots.mustRetainLog(0)).isTrue();
        pendingSnapshots.sendFinished(false, 0);
        assertThat(pendingSnapshots.mustRetainLog(0)).isFalse();
    }

    @Test
    void logIsRetainedAsSoonAsASnapshotIsRequested() {
        pendingSnapshots.add(snapshotFor(2));
        assertThat(pendingSnapshots.mustRetainLog(0)).as("it waits").isTrue();
        pendingSnapshots.next();
        assertThat(pendingSnapshots.mustRetainLog(0)).as("it is made").isTrue();
        pendingSnapshots.sendStarted();
        pendingSnapshots.creationFinished();
        assertThat(pendingSnapshots.mustRetainLog(0)).as("it is on its way").isTrue();
        pendingSnapshots.sendFinished(false, 0);
        assertThat(pendingSnapshots.mustRetainLog(0)).isFalse();
    }
}
