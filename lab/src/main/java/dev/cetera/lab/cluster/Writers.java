package dev.cetera.lab.cluster;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.testkit.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/// Writes to a cluster continuously during a test, and verifies the consistency guarantees at the end.
///
/// Each writer is a thread that calls one member and fails over to the next when a call fails. It puts its own keys,
/// increments shared counters by compare-and-swap, and reads. The guarantees are:
/// - an acknowledged put is stored at the acknowledged revision, while a failed put may or may not be stored;
/// - a counter equals the number of applied increments, each counted once;
/// - a linearizable read observes every write that was acknowledged before it began.
public final class Writers implements AutoCloseable {
    /// The intensity of the load.
    ///
    /// @param pause the delay between two calls of one writer
    /// @param deadline the deadline of each call, which is how long a hung member stalls a writer
    public record Pace(int writers, Duration pause, Duration deadline) {
        /// For tests that check results and measure no gaps. The deadline outlasts the pauses of a busy machine.
        public static final Pace LIGHT = new Pace(3, Duration.ofMillis(40), Duration.ofSeconds(2));
    }

    private final WriteLog writeLog = new WriteLog();
    private final List<Writer> writers = new ArrayList<>();
    private final List<RawConnection> connections = new CopyOnWriteArrayList<>();
    private volatile boolean stopping;

    private Writers() {}

    /// Starts writing to `members`, including those that are down, and returns after the first writes are acknowledged.
    public static Writers start(List<Member> members, Pace pace, long seed) {
        var group = new Writers();
        for (Member member : members) {
            group.connections.add(new RawConnection(member));
        }
        for (int i = 0; i < pace.writers(); i++) {
            Writer writer =
                    new Writer(i, group.connections, group.writeLog, new Random(seed * 31 + i), pace.deadline());
            group.writers.add(writer);
            Thread.ofPlatform().name("writer-" + i).daemon().start(() -> group.run(writer, pace));
        }
        group.awaitMore(pace.writers());
        return group;
    }

    private void run(Writer writer, Pace pace) {
        try {
            while (!stopping) {
                writer.step();
                LockSupport.parkNanos(pace.pause().toNanos());
            }
        } catch (RuntimeException e) {
            writeLog.recordViolation("a writer failed: " + e);
        } finally {
            writer.stopped.countDown();
        }
    }

    /// Lets the writers also fail over to `member`, which has joined since the start.
    public void include(Member member) {
        connections.add(new RawConnection(member));
    }

    public WriteLog writeLog() {
        return writeLog;
    }

    /// Waits until `count` more writes are acknowledged.
    public void awaitMore(int count) {
        int targetCount = writeLog.count() + count;
        Await.await(count + " more writes", Cluster.WAIT_TIMEOUT, () -> writeLog.count() >= targetCount);
    }

    /// Stops writing and waits for in-flight calls to finish.
    public void stop() throws InterruptedException {
        stopping = true;
        for (Writer writer : writers) {
            writer.stopped.await();
        }
    }

    /// Reads everything back from `member` and fails if a guarantee was violated. Call after [#stop].
    public void verify(Member member) {
        try (var rawConnection = new RawConnection(member)) {
            KeyReadback keyReadback = KeyReadback.of(rawConnection);
            for (Writer writer : writers) {
                writer.verifyPuts(keyReadback, problem -> writeLog.recordViolation(member.name() + ": " + problem));
            }
            for (int counter = 0; counter < Writer.COUNTERS; counter++) {
                verifyCounter(member, keyReadback, counter);
            }
            if (keyReadback.unexpectedKeyCount() > 0) {
                writeLog.recordViolation(
                        member.name() + " holds " + keyReadback.unexpectedKeyCount() + " keys that no writer put");
            }
        }
        writeLog.check();
    }

    private void verifyCounter(Member member, KeyReadback keyReadback, int counter) {
        long increments = 0;
        for (Writer writer : writers) {
            long applied = keyReadback.value(Writer.incrementsKey(counter, writer.number));
            if (applied < writer.ackedIncrements(counter) || applied > writer.attemptedIncrements(counter)) {
                writeLog.recordViolation(
                        member.name() + ": counter " + counter + " has " + applied + " increments of writer "
                                + writer.number + ", acknowledged " + writer.ackedIncrements(counter) + ", tried "
                                + writer.attemptedIncrements(counter));
            }
            increments += applied;
        }
        long value = keyReadback.value(Writer.counterKey(counter));
        long version = keyReadback.version(Writer.counterKey(counter));
        if (value != increments || version != increments) {
            writeLog.recordViolation(member.name() + ": counter " + counter + " is " + value + " after " + version
                    + " changes, but there were " + increments + " increments");
        }
    }

    @Override
    public void close() {
        try {
            stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        connections.forEach(RawConnection::close);
    }

    /// Performs a linearizable read of one key and returns the header revision. Throws if the call fails.
    static long read(RawConnection rawConnection, Duration deadline, ByteString key) {
        return rawConnection
                .kv(deadline)
                .range(RangeRequest.newBuilder().setKey(key).build())
                .getHeader()
                .getRevision();
    }

    /// Returns whether a client must expect this error while members stop and start. etcd 3.2 to 3.4 return UNKNOWN
    /// for a dropped proposal or a server-side deadline, and gRPC clients report it for a broken connection.
    static boolean isTransient(StatusRuntimeException e) {
        return switch (e.getStatus().getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, CANCELLED, UNKNOWN -> true;
            // Users or roles changed while the request was in flight.
            case INVALID_ARGUMENT ->
                "etcdserver: revision of auth store is old".equals(e.getStatus().getDescription());
            default -> false;
        };
    }
}
