package dev.cetera.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.memory.UnsentBudget.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// One connection's part of the [UnsentBudget]: the bytes that its calls hold, and those in its socket. It also tracks
/// whether the client reads them.
///
/// Small responses reach the budget only at the next [#onSample]. Most are sent by then, and counting each would make
/// all event loops contend on one counter. Thread-safe.
public final class UnsentAccount {
    /// What a connection may hold without being sampled or counted.
    public static final int FREE_BYTES = 4 << 10;

    /// What a connection comes to hold if its client reads nothing of a streamed response: a chunk, Netty's write
    /// buffer and the kernel's.
    public static final int STREAMING_BYTES = 256 << 10;

    private static final int MEDIUM_BYTES = 64 << 10;

    /// The most that a connection may hold for its permits to be preferred. It exceeds Linux's largest send buffer.
    private static final int MAX_PREFERRED_BYTES = 8 << 20;

    /// The bytes that count as progress, so that a client cannot avoid eviction by reading single bytes.
    private static final int PROGRESS_BYTES = 32 << 10;

    // The time without progress after which a connection is evicted, by the state of the budget
    private static final long CONTENDED_STALL_MILLIS = 3000;
    private static final long CRITICAL_STALL_MILLIS = 500;
    private static final long EXHAUSTED_STALL_MILLIS = 100;

    private final UnsentBudget budget;
    private final Executor loop;
    private final Runnable requestSample;
    private final long contendedStallMillis;
    private final AtomicLong responseBytes = new AtomicLong();

    @GuardedBy("this")
    private long heldBytes;

    @GuardedBy("this")
    private long socketBytes;

    @GuardedBy("this")
    private long permittedBytes;

    @GuardedBy("this")
    private int streamCount;

    /// What the budget counts for this account.
    @GuardedBy("this")
    private long chargedBytes;

    @GuardedBy("this")
    private long deliveredAtProgress;

    @GuardedBy("this")
    private long stalledMillis;

    @GuardedBy("this")
    private boolean closed;

    /// @param requestSample has [#onSample] called soon, and then regularly until the account [#isEmpty]
    public UnsentAccount(UnsentBudget budget, Executor loop, Runnable requestSample) {
        this.budget = budget;
        this.loop = loop;
        this.requestSample = requestSample;
        this.contendedStallMillis = CONTENDED_STALL_MILLIS + budget.nextJitterMillis();
    }

    public UnsentBudget budget() {
        return budget;
    }

    Executor loop() {
        return loop;
    }

    /// Returns the bytes of the gRPC responses that are buffered whole.
    public long responseBytes() {
        return responseBytes.get();
    }

    public void addResponseBytes(int deltaBytes) {
        long bytes = responseBytes.addAndGet(deltaBytes);
        if (Math.abs(deltaBytes) > FREE_BYTES) {
            charge();
        }
        if (bytes > FREE_BYTES) {
            requestSample.run();
        }
    }

    /// Adjusts the other bytes that wait for the client outside the socket, such as chunks.
    public void addHeldBytes(long deltaBytes) {
        if (deltaBytes != 0) {
            synchronized (this) {
                heldBytes += deltaBytes;
                charge();
            }
            requestSample.run();
        }
    }

    synchronized void addPermitted(long deltaBytes, int deltaStreams) {
        permittedBytes += deltaBytes;
        streamCount += deltaStreams;
        charge();
    }

    @GuardedBy("this")
    private long unsentBytes() {
        long bytes = responseBytes.get() + heldBytes + socketBytes;
        return bytes > FREE_BYTES ? bytes : 0;
    }

    /// Streamed responses share the connection's buffers, so those count once for all of them.
    private synchronized void charge() {
        long bytes = closed ? 0 : permittedBytes + Math.max(unsentBytes(), streamCount > 0 ? STREAMING_BYTES : 0);
        if (bytes != chargedBytes) {
            budget.add(bytes - chargedBytes);
            chargedBytes = bytes;
        }
    }

    /// Returns whether a response may pass those that wait: it is of medium size, or its client is known to read.
    synchronized boolean isPreferred(long bytes) {
        return chargedBytes < MAX_PREFERRED_BYTES && (bytes <= MEDIUM_BYTES || isReading());
    }

    /// A client's kernel accepts the first bytes even if the client does not read.
    @GuardedBy("this")
    private boolean isReading() {
        return deliveredAtProgress >= STREAMING_BYTES && !isStalled();
    }

    public synchronized boolean isStalled() {
        return stalledMillis >= CRITICAL_STALL_MILLIS;
    }

    /// Brings the budget up to date, and returns whether nothing counts as unsent.
    public synchronized boolean isEmpty() {
        boolean empty = unsentBytes() == 0;
        charge();
        return closed || empty;
    }

    /// Records a measurement of the socket. Returns false if the connection is evicted, and must be closed.
    ///
    /// @param bufferedBytes what Netty and the kernel hold
    /// @param deliveredBytes an estimate of all that the client has received, which may fall
    /// @param elapsedMillis the scheduled time since the last sample, so that a pause of this process is no stall
    public boolean onSample(long bufferedBytes, long deliveredBytes, long elapsedMillis) {
        synchronized (this) {
            socketBytes = bufferedBytes;
            charge();
            deliveredAtProgress = Math.min(deliveredAtProgress, deliveredBytes);
            stalledMillis += elapsedMillis;
            if (deliveredBytes - deliveredAtProgress >= Math.min(PROGRESS_BYTES, unsentBytes())) {
                deliveredAtProgress = deliveredBytes;
                stalledMillis = 0;
            }
            if (closed || !mustBeEvicted()) {
                return true;
            }
        }
        budget.onEviction();
        close();
        return false;
    }

    @GuardedBy("this")
    private boolean mustBeEvicted() {
        if (budget.hasReached(Level.EXHAUSTED)) {
            return stalledMillis >= EXHAUSTED_STALL_MILLIS || (socketBytes > MEDIUM_BYTES && !isReading());
        }
        if (budget.hasReached(Level.CRITICAL)) {
            return isStalled();
        }
        return stalledMillis >= contendedStallMillis && (budget.hasWaiters() || budget.hasReached(Level.OVERLOADED));
    }

    /// Returns all bytes to the budget. Later changes do not count.
    public synchronized void close() {
        closed = true;
        charge();
    }
}
