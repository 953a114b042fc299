package dev.cetera.memory;

import dev.cetera.heap.HeapShare;
import dev.cetera.memory.UnsentBudget.Pace;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// One connection's part of the [UnsentBudget]: the bytes that its calls hold, and those in its socket. It also tracks
/// how the client reads them.
///
/// Small responses reach the budget only at the next [#onSample]. Most are sent by then, and counting each would make
/// all event loops contend on one counter. Thread-safe.
public final class UnsentAccount {
    /// What a connection may hold without being sampled or counted.
    public static final int FREE_BYTES = 4 << 10;

    /// What a connection comes to hold if its client reads nothing of a streamed response: a chunk, Netty's write
    /// buffer and the kernel's. The client's own kernel accepts less than this.
    public static final int STREAMING_BYTES = 256 << 10;

    /// For the member's own calls, which never wait.
    public static final UnsentAccount UNMETERED = new UnsentAccount(
            new UnsentBudget(
                    Long.MAX_VALUE,
                    HeapShare.fixed(0),
                    HeapShare.fixed(Long.MAX_VALUE),
                    new RefusalLog("", "", () -> 0)),
            (task, _) -> task.run(),
            () -> {});

    /// A client is slow when it is this far behind one that reads [#FAST_BYTES_PER_MILLI].
    static final long SLOW_MILLIS = 250;

    private static final int FAST_BYTES_PER_MILLI = 1000;

    /// A socket takes this much at once, whatever its client does.
    private static final int MEDIUM_BYTES = 64 << 10;

    /// The most that a connection may hold to count as fast. It exceeds Linux's largest send buffer.
    private static final int MAX_FAST_BYTES = 8 << 20;

    /// Runs tasks on the connection's event loop.
    @FunctionalInterface
    public interface Scheduler {
        void schedule(Runnable task, long delayMillis);
    }

    private final UnsentBudget budget;
    private final Scheduler scheduler;
    private final Runnable requestSample;
    private final AtomicLong responseBytes = new AtomicLong();
    private volatile boolean hasUncountedViews;

    // State guarded by the lock

    private final StallClock socketClock = new StallClock(StallClock.READ_STALL_NANOS);
    private long heldBytes;
    private long pacedBytes;
    private long socketBytes;
    private long permittedBytes;

    /// What the permits of starting streams have reserved for the bytes above.
    private long reservedBytes;

    /// What the budget counts for this account.
    private long chargedBytes;

    private long deliveredBytes;
    private long sampledNanos;
    private long lagMillis;
    private boolean closed;

    /// @param requestSample has [#onSample] called soon, and then regularly until the account [#isEmpty]
    public UnsentAccount(UnsentBudget budget, Scheduler scheduler, Runnable requestSample) {
        this.budget = budget;
        this.scheduler = scheduler;
        this.requestSample = requestSample;
    }

    public UnsentBudget budget() {
        return budget;
    }

    Scheduler scheduler() {
        return scheduler;
    }

    /// Returns the bytes of the gRPC responses that are buffered whole, and could not wait for a turn.
    public long responseBytes() {
        return responseBytes.get();
    }

    public void addResponseBytes(int deltaBytes) {
        long bytes = responseBytes.addAndGet(deltaBytes);
        if (Math.abs(deltaBytes) > FREE_BYTES) {
            charge(0);
        }
        if (bytes > FREE_BYTES) {
            requestSample.run();
        }
    }

    /// Adjusts the bytes that grpc-java buffers for calls that limit their own responses. Unlike [#responseBytes],
    /// they keep no other call from starting.
    public synchronized void addPacedBytes(int deltaBytes) {
        pacedBytes += deltaBytes;
        charge(0);
        requestSample.run();
    }

    /// Adjusts the other bytes that wait for the client outside the socket, such as chunks. Their holder must not
    /// need a permit to send them, or holders could wait for each other.
    public void addHeldBytes(long deltaBytes) {
        if (deltaBytes != 0) {
            charge(deltaBytes);
            requestSample.run();
        }
    }

    synchronized void addPermitted(SendPermit.Kind kind, long deltaBytes) {
        if (kind == SendPermit.Kind.STREAM) {
            reservedBytes += deltaBytes;
        } else {
            permittedBytes += deltaBytes;
        }
        charge(0);
    }

    private synchronized long unsentBytes() {
        long bytes = responseBytes.get() + pacedBytes + heldBytes + socketBytes;
        return bytes > FREE_BYTES ? bytes : 0;
    }

    private synchronized void charge(long deltaHeldBytes) {
        long heldChange = closed ? -heldBytes : deltaHeldBytes;
        heldBytes += heldChange;
        long bytes = closed ? 0 : Math.max(reservedBytes, permittedBytes + unsentBytes());
        if (bytes != chargedBytes || heldChange != 0) {
            budget.add(bytes - chargedBytes, heldChange, scheduler);
            chargedBytes = bytes;
        }
    }

    synchronized boolean hasReserved(SendPermit permit) {
        boolean isChunk = permit.kind == SendPermit.Kind.CHUNK || permit.kind == SendPermit.Kind.STREAM_MESSAGE;
        return isChunk && permittedBytes + unsentBytes() + permit.bytes() <= reservedBytes;
    }

    synchronized Pace paceFor(SendPermit permit) {
        if (isSlow() || chargedBytes >= MAX_FAST_BYTES) {
            if (permit.kind != SendPermit.Kind.STREAM_MESSAGE
                    && pacedBytes > STREAMING_BYTES + heldBytes + socketBytes) {
                return Pace.BESIDE_STREAMS;
            }
            return permit.bytes() > 2 * STREAMING_BYTES ? Pace.SLOW_LARGE : Pace.SLOW;
        }
        return deliveredBytes >= STREAMING_BYTES || permittedBytes + unsentBytes() + permit.bytes() <= MEDIUM_BYTES
                ? Pace.FAST
                : Pace.UNKNOWN;
    }

    /// Returns whether the client is so far behind that even a small message of a stream needs a permit.
    public boolean hasBacklog() {
        return unsentBytes() > UnsentBudget.SMALL_BYTES;
    }

    /// The same, without the bytes that wait for the windows of other streams.
    public synchronized boolean hasSocketBacklog() {
        return socketBytes > UnsentBudget.SMALL_BYTES;
    }

    public synchronized boolean isSlow() {
        return lagMillis >= SLOW_MILLIS;
    }

    /// Returns whether the client does not read its socket.
    public synchronized boolean isStalled() {
        return socketClock.isStalled(sampledNanos);
    }

    /// Returns whether others need what responses hold besides their unsent bytes, such as sort memory or files.
    public boolean areViewsNeeded() {
        return hasUncountedViews || budget.areViewsNeeded();
    }

    /// Records that the connection's responses hold data that no budget counts, so that it is always needed.
    public void markUncountedViews() {
        hasUncountedViews = true;
    }

    /// Returns for how long the socket has waited for the client.
    public synchronized long idleNanos() {
        return socketClock.idleNanos(sampledNanos);
    }

    /// Brings the budget up to date, and returns whether nothing counts as unsent.
    public synchronized boolean isEmpty() {
        charge(0);
        return closed || unsentBytes() == 0;
    }

    /// Records a measurement of the socket. Returns false if the connection is evicted, and must be closed.
    ///
    /// @param bufferedBytes what Netty and the kernel hold
    /// @param totalBytes an estimate of all that the client has received, which may fall
    /// @param elapsedMillis the scheduled time since the last sample, so that a pause of this process is no stall
    public synchronized boolean onSample(long bufferedBytes, long totalBytes, long elapsedMillis) {
        long newBytes = Math.max(0, totalBytes - deliveredBytes);
        deliveredBytes = totalBytes;
        socketBytes = bufferedBytes;
        charge(0);
        sampledNanos += TimeUnit.MILLISECONDS.toNanos(elapsedMillis);
        socketClock.onProgress(newBytes, sampledNanos);
        if (socketBytes <= FREE_BYTES) {
            socketClock.restart(sampledNanos);
        }
        long waitedMillis = hasBacklog() ? elapsedMillis : -elapsedMillis;
        lagMillis = Math.clamp(lagMillis + waitedMillis - newBytes / FAST_BYTES_PER_MILLI, 0, 4 * SLOW_MILLIS);
        if (closed) {
            return true;
        }
        if (isStalled() && budget.isContended()) {
            budget.refusals().recordStall();
        } else if (budget.isExhausted() && mayNotRead(newBytes, elapsedMillis)) {
            budget.recordRefusal();
        } else {
            return true;
        }
        close();
        return false;
    }

    /// The last defense of the process, when there is no time to find out whether a client has stalled.
    private synchronized boolean mayNotRead(long newBytes, long elapsedMillis) {
        return (elapsedMillis > 0 && newBytes == 0 && unsentBytes() > 0)
                || (socketBytes > MEDIUM_BYTES && deliveredBytes < STREAMING_BYTES);
    }

    /// Returns all bytes to the budget. Later changes do not count.
    public synchronized void close() {
        closed = true;
        charge(0);
    }
}
