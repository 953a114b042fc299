package dev.cetera.memory;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/// The memory budgets that all calls on one kind of port share. Long-lived calls have their own budget, because they
/// would otherwise starve short ones indefinitely. Thread-safe.
///
/// @param requests for request messages, from their first byte until the response, and for short calls
/// @param streams for calls that stay open as long as their client wants
/// @param waiting for what has arrived of the requests that wait for `requests`
/// @param buffered for the rest of those requests, when admitted ones cannot arrive before it
/// @param unsentRefusals counts the calls that are refused because of [#UNSENT_BYTES]
/// @param wideWindows one permit for each connection that may send large requests before their admission. Their data
///     in flight fits in a quarter of `waiting`
public record ClientMemory(
        MemoryBudget requests,
        MemoryBudget streams,
        MemoryBudget waiting,
        MemoryBudget buffered,
        RefusalLog unsentRefusals,
        Semaphore wideWindows) {
    /// The limit of a member's [UnsentBudget]. Most of it is outside the heap, where a container must hold it too. It
    /// follows the limit of direct memory, which is the maximum heap by default.
    public static final long UNSENT_BYTES = Math.max(
            Math.clamp(PlatformDependent.maxDirectMemory() / 8, 4 << 20, 32 << 20),
            PlatformDependent.maxDirectMemory() / 16);

    /// The same for a proxy, whose responses cannot wait because they have already arrived.
    public static final long PROXY_UNSENT_BYTES = Math.max(4 << 20, PlatformDependent.maxDirectMemory() / 16 * 3);

    /// What a client may send of a request before it is admitted: the initial HTTP/2 window, or one read of a socket.
    public static final int WINDOW_BYTES = 65_535;

    /// What a connection may have in flight.
    public static final int CONNECTION_WINDOW_BYTES = 8 << 20;

    /// The estimated heap overhead of a short call, excluding its metadata and messages.
    public static final long CALL_BYTES = 2 << 10;

    /// The estimated heap overhead of a long-lived call, excluding its metadata and messages.
    public static final long STREAM_BYTES = 4 << 10;

    /// The estimated heap overhead of one header, excluding its name and value.
    public static final long HEADER_BYTES = 32;

    /// The estimated heap overhead of one parsed message, which may take as little as two bytes on the wire.
    public static final long MESSAGE_BYTES = 96;

    /// Returns the budgets of the [HeapPlan] for client ports.
    public static ClientMemory ofHeap() {
        return of(Budget.REQUESTS, Budget.STREAMS);
    }

    /// Returns the budgets of the [HeapPlan] for gRPC calls on peer ports.
    public static ClientMemory forPeers() {
        return of(Budget.PEER_REQUESTS, Budget.PEER_STREAMS);
    }

    private static ClientMemory of(Budget requests, Budget streams) {
        var plan = HeapPlan.CURRENT;
        return of(
                plan.newShare(requests),
                plan.bytes(Budget.PENDING_PROPOSALS),
                plan.newShare(streams),
                plan.newShare(Budget.BUFFERED_REQUESTS),
                plan.newShare(Budget.WAITING_REQUESTS),
                System::nanoTime);
    }

    /// Returns budgets of fixed sizes. The one for waiting requests is as large as the one for requests.
    public static ClientMemory of(long requestBytes, long streamBytes, long bufferedBytes, LongSupplier nanoClock) {
        return of(
                HeapShare.fixed(requestBytes),
                Long.MAX_VALUE,
                HeapShare.fixed(streamBytes),
                HeapShare.fixed(bufferedBytes),
                HeapShare.fixed(requestBytes),
                nanoClock);
    }

    private static ClientMemory of(
            HeapShare requests,
            long payloadBytes,
            HeapShare streams,
            HeapShare buffered,
            HeapShare waiting,
            LongSupplier nanoClock) {
        var requestRefusals = new RefusalLog("requests in progress", "send fewer at once", nanoClock);
        var waitingBudget = budget(waiting, "requests that wait for memory", "send fewer at once", nanoClock);
        return new ClientMemory(
                new MemoryBudget(requests, payloadBytes, nanoClock, requestRefusals),
                budget(streams, "open streams", "open fewer", nanoClock),
                waitingBudget,
                budget(buffered, "buffered requests", "send fewer at once", nanoClock),
                new RefusalLog("unsent responses", "request less at once", nanoClock),
                new Semaphore(
                        Math.clamp(waitingBudget.limitBytes() / 4 / CONNECTION_WINDOW_BYTES, 0, Integer.MAX_VALUE)));
    }

    private static MemoryBudget budget(HeapShare share, String subject, String remedy, LongSupplier nanoClock) {
        return new MemoryBudget(share, Long.MAX_VALUE, nanoClock, new RefusalLog(subject, remedy, nanoClock));
    }

    /// Makes the budgets borrow from a pool.
    public void attach(HeapPool pool) {
        requests.attach(pool);
        streams.attach(pool);
        buffered.attach(pool);
        waiting.attach(pool);
    }
}
