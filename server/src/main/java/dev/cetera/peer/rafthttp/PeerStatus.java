package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.loop.TimeSource;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// Tracks whether a peer is reachable. A success on any channel makes it active, and a failure on any channel makes it
/// inactive unless all streams are established. Those carry every later message, so no success would follow.
///
/// Guarded by itself.
final class PeerStatus {
    private final String idText;
    private final TimeSource time;
    private final MergeLogger log;
    private final Runnable onDisconnect;
    private final BooleanSupplier hasAllStreams;

    @GuardedBy("this")
    private OptionalLong activeSinceNanos = OptionalLong.empty();

    /// Whether the peer's latest stream request announced the failover extensions.
    volatile boolean supportsFailover;

    PeerStatus(long id, TimeSource time, MergeLogger log, Runnable onDisconnect, BooleanSupplier hasAllStreams) {
        this.hasAllStreams = hasAllStreams;
        this.onDisconnect = onDisconnect;
        this.idText = Long.toHexString(id);
        this.time = time;
        this.log = log;
    }

    synchronized void activate() {
        if (activeSinceNanos.isEmpty()) {
            log.info("peer " + idText + " became active");
            activeSinceNanos = OptionalLong.of(time.nanos());
        }
    }

    /// Logs a failure, and marks the peer inactive if a stream is missing.
    ///
    /// @param source the channel, such as `stream MsgApp v2`
    /// @param action the operation that failed: dial, read, write, heartbeat or post
    synchronized void deactivate(String source, String action, String reason) {
        var text = "failed to " + action + " " + idText + " on " + source + " (" + reason + ")";
        if (activeSinceNanos.isEmpty()) {
            log.debug(text);
            return;
        }
        log.error(text);
        if (hasAllStreams.getAsBoolean()) {
            return;
        }
        onDisconnect.run();
        log.info("peer " + idText + " became inactive (message send to peer failed)");
        activeSinceNanos = OptionalLong.empty();
    }

    synchronized boolean isActive() {
        return activeSinceNanos.isPresent();
    }

    synchronized OptionalLong activeSince() {
        return activeSinceNanos;
    }
}
