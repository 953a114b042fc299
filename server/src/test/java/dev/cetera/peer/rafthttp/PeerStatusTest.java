package dev.cetera.peer.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.loop.TimeSource;
import dev.cetera.version.Releases;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PeerStatusTest {
    @Test
    void failedSnapshotLeavesAPeerInactiveUnlessItAcknowledgesTheIndex() {
        var time = TimeSource.system();
        var log = new MergeLogger("rafthttp", time, () -> Releases.OLDEST);
        var status = new PeerStatus(2, time, log, () -> {}, () -> true);
        status.activate();

        status.snapshotFailed("snapshot", "EOF", 10);
        status.onAcknowledged(9);
        assertThat(status.isActive()).isFalse();
        status.onAcknowledged(10);
        assertThat(status.isActive()).isTrue();

        status.onAcknowledged(20);
        status.snapshotFailed("snapshot", "EOF", 20);
        assertThat(status.isActive()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedPipelineRequestLeavesOnlyAPeerWithAllStreamsActive(boolean hasAllStreams) {
        var time = TimeSource.system();
        var log = new MergeLogger("rafthttp", time, () -> Releases.OLDEST);
        var status = new PeerStatus(2, time, log, () -> {}, () -> hasAllStreams);
        status.activate();

        status.pipelineFailed("pipeline", "i/o timeout");

        assertThat(status.isActive()).isEqualTo(hasAllStreams);
    }
}
