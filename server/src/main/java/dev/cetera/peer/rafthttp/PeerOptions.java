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
/// @param advertised   this member's peer URLs, sent with every request
/// @param dialNanos    the connect timeout; etcd uses 1 s plus the election timeout
/// @param silenceNanos how long a connection that should carry data may be idle before it is closed
/// @param retryNanos   the delay between attempts to open a stream
/// @param probeNanos   the interval between probes
/// @param postedBytes  the size limit of one posted message
/// @param queuedBytes  the limit of entry bytes queued for one stream; a single message may exceed it
public record PeerOptions(
        List<String> advertised,
        long dialNanos,
        long silenceNanos,
        long retryNanos,
        long probeNanos,
        int postedBytes,
        long queuedBytes,
        Supplier<Version> release) {
    /// etcd's default and minimum timeout of peer connections.
    private static final long DEFAULT_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    public PeerOptions {
        advertised = List.copyOf(advertised);
    }

    /// Returns options with etcd's defaults.
    public static PeerOptions of(List<String> advertised, long electionNanos) {
        return new PeerOptions(
                advertised,
                TimeUnit.SECONDS.toNanos(1) + electionNanos,
                DEFAULT_SILENCE_NANOS,
                TimeUnit.MILLISECONDS.toNanos(100),
                TimeUnit.SECONDS.toNanos(4),
                64 << 20,
                HeapPlan.CURRENT.bytes(Budget.OUTBOUND_MESSAGES),
                () -> Releases.DEFAULT);
    }

    /// Sets the release that this member reports in its headers.
    public PeerOptions withRelease(Supplier<Version> presented) {
        return new PeerOptions(
                advertised, dialNanos, silenceNanos, retryNanos, probeNanos, postedBytes, queuedBytes, presented);
    }

    /// Returns a copy whose idle timeout is the longer of two timeouts, and at least the default.
    public PeerOptions withTimeouts(Duration read, Duration write) {
        long longest = Math.max(DEFAULT_SILENCE_NANOS, Math.max(read.toNanos(), write.toNanos()));
        // Multiples of the timeout must not overflow.
        return withSilenceNanos(Math.min(longest, TimeUnit.DAYS.toNanos(365)));
    }

    /// Returns the idle timeout to assume for a peer, which may use the default even if ours is longer.
    long peerSilenceNanos() {
        return Math.min(silenceNanos, DEFAULT_SILENCE_NANOS);
    }

    PeerOptions withSilenceNanos(long nanos) {
        return new PeerOptions(advertised, dialNanos, nanos, retryNanos, probeNanos, postedBytes, queuedBytes, release);
    }

    PeerOptions withPostedBytes(int bytes) {
        return new PeerOptions(
                advertised, dialNanos, silenceNanos, retryNanos, probeNanos, bytes, queuedBytes, release);
    }

    PeerOptions withQueuedBytes(long bytes) {
        return new PeerOptions(
                advertised, dialNanos, silenceNanos, retryNanos, probeNanos, postedBytes, bytes, release);
    }
}
