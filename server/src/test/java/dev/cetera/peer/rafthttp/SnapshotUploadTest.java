package dev.cetera.peer.rafthttp;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SnapshotUploadTest {
    /// The receiver syncs and reads gigabytes, of which its memory may hold none.
    @Test
    void responseTimeoutGrowsWithTheDatabaseSize() {
        assertThat(Duration.ofNanos(SnapshotUpload.responseTimeoutNanos(8L << 30)))
                .isGreaterThan(Duration.ofMinutes(20));
        assertThat(Duration.ofNanos(SnapshotUpload.responseTimeoutNanos(0))).isEqualTo(Duration.ofMinutes(2));
    }

    @Test
    void peerConnectionsUseTcpKeepaliveEvery30Seconds() {
        var url = requireNonNull(PeerUrl.parse("http://127.0.0.1:1"));
        try (var eventLoops = EventLoops.create()) {
            var options = Dialer.bootstrap(eventLoops, eventLoops.peerLoops().next(), url, 1)
                    .config()
                    .options();
            for (var option : EventLoops.keepAliveOptions()) {
                assertThat(options.get(option)).as("%s", option).isEqualTo(30);
            }
        }
    }
}
