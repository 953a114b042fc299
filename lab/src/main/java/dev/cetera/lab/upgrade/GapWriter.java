package dev.cetera.lab.upgrade;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.RawConnection;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/// A client that puts one key after another, moves to the next member on any error, and records the longest time
/// between two acknowledgements.
///
/// Thread-safe: its own thread writes, and the results are atomics.
final class GapWriter implements AutoCloseable {
    /// Longer than a member's request timeout, so that the client's own deadline hides no stall.
    private static final Duration DEADLINE = Duration.ofSeconds(10);

    private static final long PAUSE_NANOS = 2_000_000;

    private static final PutRequest PUT = PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("upgrade"))
            .setValue(ByteString.copyFromUtf8("value"))
            .build();

    /// Whether the client stays with its member after a successful put, or moves to the next one.
    enum Routing {
        STICKY,
        ROUND_ROBIN
    }

    /// The time between two acknowledgements.
    ///
    /// @param member the index of the member that handled the slowest put in that time
    record Gap(Duration length, int member) {
        static final Gap NONE = new Gap(Duration.ZERO, 0);

        Gap max(Gap other) {
            return other.length.compareTo(length) > 0 ? other : this;
        }
    }

    private final List<RawConnection> connections;
    private final Routing routing;
    private final Thread thread;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<Gap> longestGap = new AtomicReference<>(Gap.NONE);
    private volatile boolean closed;

    /// Starts writing to the member at index `first`.
    GapWriter(List<Member> members, int first, Routing routing) {
        this.connections = members.stream().map(RawConnection::new).toList();
        this.routing = routing;
        this.thread = Thread.ofPlatform().daemon().name("gap-writer").start(() -> write(first));
    }

    private void write(int first) {
        int current = first;
        long lastAckNanos = System.nanoTime();
        var slowestPut = Gap.NONE;
        while (!closed) {
            long sentNanos = System.nanoTime();
            boolean succeeded = put(current);
            long now = System.nanoTime();
            slowestPut = slowestPut.max(new Gap(Duration.ofNanos(now - sentNanos), current));
            if (succeeded) {
                longestGap.accumulateAndGet(
                        new Gap(Duration.ofNanos(now - lastAckNanos), slowestPut.member()), Gap::max);
                slowestPut = Gap.NONE;
                lastAckNanos = now;
                acknowledged.incrementAndGet();
            }
            if (!succeeded || routing == Routing.ROUND_ROBIN) {
                current = (current + 1) % connections.size();
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private boolean put(int member) {
        try {
            var _ = connections.get(member).kv(DEADLINE).put(PUT);
            return true;
        } catch (StatusRuntimeException _) {
            return false;
        }
    }

    Routing routing() {
        return routing;
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /// Returns the longest gap that has ended since the previous call.
    Gap takeLongestGap() {
        return longestGap.getAndSet(Gap.NONE);
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        connections.forEach(RawConnection::close);
    }
}
