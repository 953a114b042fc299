package dev.cetera.peer.rafthttp;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The settings of the transport. Immutable.
///
/// @param advertisedUrls   this member's peer URLs, sent with every request
/// @param dialTimeoutNanos    the connect timeout; etcd uses 1 s plus the election timeout
/// @param idleTimeoutNanos how long a connection that should carry data may be idle before it is closed
/// @param retryDelayNanos   the delay between attempts to open a stream
/// @param probeIntervalNanos   the interval between probes
/// @param maxPostBytes  the size limit of one posted message
/// @param maxQueuedBytes  the limit of entry bytes queued for one stream; a single message may exceed it
public record PeerOptions(
        List<String> advertisedUrls,
        long dialTimeoutNanos,
        long idleTimeoutNanos,
        long retryDelayNanos,
        long probeIntervalNanos,
        int maxPostBytes,
        long maxQueuedBytes,
        Supplier<Version> release) {
    /// etcd's default and minimum timeout of peer connections.
    private static final long DEFAULT_IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    public PeerOptions {
        advertisedUrls = List.copyOf(advertisedUrls);
    }

    /// Returns options with etcd's defaults.
    public static PeerOptions of(List<String> advertisedUrls, long electionNanos) {
        return new PeerOptions(
                advertisedUrls,
                TimeUnit.SECONDS.toNanos(1) + electionNanos,
                DEFAULT_IDLE_TIMEOUT_NANOS,
                TimeUnit.MILLISECONDS.toNanos(100),
                TimeUnit.SECONDS.toNanos(4),
                64 << 20,
                HeapPlan.CURRENT.bytes(Budget.OUTBOUND_MESSAGES),
                () -> Releases.OLDEST);
    }

    /// Sets the release that this member reports in its headers.
    public PeerOptions withRelease(Supplier<Version> presented) {
        return new PeerOptions(
                advertisedUrls,
                dialTimeoutNanos,
                idleTimeoutNanos,
                retryDelayNanos,
                probeIntervalNanos,
                maxPostBytes,
                maxQueuedBytes,
                presented);
    }

    /// Returns a copy whose idle timeout is the longer of two timeouts, and at least the default.
    public PeerOptions withTimeouts(Duration read, Duration write) {
        long longest = Math.max(DEFAULT_IDLE_TIMEOUT_NANOS, Math.max(read.toNanos(), write.toNanos()));
        // Multiples of the timeout must not overflow.
        return withIdleTimeoutNanos(Math.min(longest, TimeUnit.DAYS.toNanos(365)));
    }

    /// Returns the idle timeout to assume for a peer, which may use the default even if ours is longer.
    long peerIdleTimeoutNanos() {
        return Math.min(idleTimeoutNanos, DEFAULT_IDLE_TIMEOUT_NANOS);
    }

    PeerOptions withIdleTimeoutNanos(long nanos) {
        return new PeerOptions(
                advertisedUrls,
                dialTimeoutNanos,
                nanos,
                retryDelayNanos,
                probeIntervalNanos,
                maxPostBytes,
                maxQueuedBytes,
                release);
    }

    PeerOptions withMaxPostBytes(int bytes) {
        return new PeerOptions(
                advertisedUrls,
                dialTimeoutNanos,
                idleTimeoutNanos,
                retryDelayNanos,
                probeIntervalNanos,
                bytes,
                maxQueuedBytes,
                release);
    }

    PeerOptions withMaxQueuedBytes(long bytes) {
        return new PeerOptions(
                advertisedUrls,
                dialTimeoutNanos,
                idleTimeoutNanos,
                retryDelayNanos,
                probeIntervalNanos,
                maxPostBytes,
                bytes,
                release);
    }
}
