package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.loop.TimeSource;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// Tracks whether a peer is reachable. A success on any channel makes it active, and a failure on any channel makes it
/// inactive, with the exceptions of [#pipelineFailed] and [#snapshotFailed].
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

    /// The index that the peer has last acknowledged on a stream.
    @GuardedBy("this")
    private long acknowledgedIndex;

    @GuardedBy("this")
    private long failedSnapshotIndex = Long.MAX_VALUE;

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

    /// Handles a failed pipeline request. A peer with all its streams stays active: they replace the pipeline, so
    /// no success would follow. They do not carry snapshots, without which a peer must not count towards a quorum.
    synchronized void pipelineFailed(String source, String reason) {
        if (isActive() && hasAllStreams.getAsBoolean()) {
            log.error(failureText(source, "write", reason));
        } else {
            deactivate(source, "write", reason);
        }
    }

    /// Makes the peer inactive until it acknowledges the snapshot's index, because only the response may have been
    /// lost.
    synchronized void snapshotFailed(String source, String reason, long index) {
        if (acknowledgedIndex < index) {
            failedSnapshotIndex = index;
            deactivate(source, "post", reason);
        }
    }

    synchronized void onAcknowledged(long index) {
        acknowledgedIndex = index;
        if (index >= failedSnapshotIndex) {
            failedSnapshotIndex = Long.MAX_VALUE;
            activate();
        }
    }

    /// Marks the peer inactive and logs the failure.
    ///
    /// @param source the channel, such as `stream MsgApp v2`
    /// @param action the operation that failed: dial, read, write, heartbeat or post
    synchronized void deactivate(String source, String action, String reason) {
        var text = failureText(source, action, reason);
        if (activeSinceNanos.isEmpty()) {
            log.debug(text);
            return;
        }
        log.error(text);
        onDisconnect.run();
        log.info("peer " + idText + " became inactive (message send to peer failed)");
        activeSinceNanos = OptionalLong.empty();
    }

    private String failureText(String source, String action, String reason) {
        return "failed to " + action + " " + idText + " on " + source + " (" + reason + ")";
    }

    synchronized boolean isActive() {
        return activeSinceNanos.isPresent();
    }

    synchronized OptionalLong activeSince() {
        return activeSinceNanos;
    }
}
