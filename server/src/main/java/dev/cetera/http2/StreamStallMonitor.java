package dev.cetera.http2;

import dev.cetera.memory.StallClock;
import dev.cetera.memory.UnsentAccount;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Runs a [StallClock] for each flow-control window of a connection while it is exhausted. A stream has stalled if its
/// own window, the connection's window or the socket has. Waiting for the member or for other streams does not count.
///
/// Confined to the connection's event loop, except for [#isStalled].
final class StreamStallMonitor {
    private static final long MAX_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ScheduledExecutorService loop;
    private final Http2Connection connection;
    private final UnsentAccount unsent;
    private final long timeoutNanos;
    private final Http2StreamWriter.Calls calls;
    private final Http2StreamWriter writer;
    private final Map<Integer, StallClock> clocks = new HashMap<>();

    /// See [dev.cetera.rpc.ChunkedResponseSink#setTransferring].
    private final Set<Integer> transfers = new HashSet<>();

    private volatile Set<Integer> stalledStreams = Set.of();
    private boolean scheduled;

    /// The sum of the intervals, so that a pause of this process is no stall.
    private long nowNanos;

    StreamStallMonitor(
            ScheduledExecutorService loop,
            Http2Connection connection,
            UnsentAccount unsent,
            long timeoutMillis,
            Http2StreamWriter.Calls calls,
            Http2StreamWriter writer) {
        this.loop = loop;
        this.connection = connection;
        this.unsent = unsent;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        this.calls = calls;
        this.writer = writer;
    }

    /// Checks the streams regularly, until none has anything to send.
    void start() {
        if (!scheduled) {
            scheduled = true;
            long intervalNanos = Math.min(MAX_INTERVAL_NANOS, timeoutNanos / 4);
            var _ = loop.schedule(() -> check(intervalNanos), intervalNanos, TimeUnit.NANOSECONDS);
        }
    }

    void setTransferring(int stream, boolean transferring) {
        if (transferring) {
            transfers.add(stream);
            start();
        } else {
            transfers.remove(stream);
        }
    }

    void onWindowUpdate(int stream, int bytes) {
        var clock = clocks.get(stream);
        if (clock != null) {
            clock.onProgress(bytes, nowNanos);
        }
    }

    boolean isStalled(int stream) {
        return unsent.isStalled() || stalledStreams.contains(stream);
    }

    private void check(long elapsedNanos) {
        scheduled = false;
        nowNanos += elapsedNanos;
        var sending = sendingStreams();
        transfers.retainAll(sending.keySet());
        clocks.keySet().removeIf(id -> id == 0 ? sending.isEmpty() : !sending.containsKey(id));
        var stalled = new HashSet<Integer>();
        sending.forEach((id, stream) -> {
            var own = clock(stream);
            var shared = clock(connection.connectionStream());
            if (own.isStalled(nowNanos) || shared.isStalled(nowNanos)) {
                stalled.add(id);
            }
            long idleNanos =
                    Math.max(unsent.idleNanos(), Math.max(own.idleNanos(nowNanos), shared.idleNanos(nowNanos)));
            endIfNeeded(id, idleNanos);
            start();
        });
        stalledStreams = stalled;
    }

    private void endIfNeeded(int id, long idleNanos) {
        var callPolicy = calls.stallPolicy(id);
        var policy = transfers.contains(id) ? callPolicy.inTransfer() : callPolicy;
        boolean areViewsNeeded = idleNanos >= timeoutNanos && unsent.areViewsNeeded(); // which takes shared locks
        if (policy.mustEnd(idleNanos, timeoutNanos, unsent.budget().isContended(), areViewsNeeded)) {
            unsent.budget().refusals().recordStall();
            boolean isResumable = callPolicy == StallPolicy.BIDIRECTIONAL;
            writer.abort(id, isResumable ? Http2Error.INTERNAL_ERROR : Http2Error.ENHANCE_YOUR_CALM);
        }
    }

    private Map<Integer, Http2Stream> sendingStreams() {
        var streams = new HashMap<Integer, Http2Stream>();
        try {
            var _ = connection.forEachActiveStream(stream -> {
                if (connection.remote().flowController().hasFlowControlled(stream) || transfers.contains(stream.id())) {
                    streams.put(stream.id(), stream);
                }
                return true;
            });
        } catch (Http2Exception e) {
            throw new IllegalStateException("the visitor does not throw", e);
        }
        return streams;
    }

    private StallClock clock(Http2Stream stream) {
        boolean isNew = !clocks.containsKey(stream.id());
        var clock = clocks.computeIfAbsent(stream.id(), _ -> new StallClock(StallClock.READ_STALL_NANOS));
        if (isNew || connection.remote().flowController().windowSize(stream) > 0) {
            clock.restart(nowNanos);
        }
        return clock;
    }
}
