package dev.cetera.http.json;

import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.memory.ClientMemory;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import io.netty.channel.ChannelHandler;
import java.util.function.Supplier;

/// The JSON gateway, which serves the gRPC methods as JSON over HTTP. Thread-safe.
public final class Gateway {
    /// The JSON bytes allowed per protobuf byte. Base64 expands data by a third, and field names and whitespace add
    /// to that.
    private static final int TEXT_PER_BYTE = 2;

    private static final int TEXT_OVERHEAD_BYTES = 64 << 10;

    private final CallContext callContext;
    private final Supplier<Version> release;

    /// The dependencies and limits that all gateway calls share. Thread-safe.
    ///
    /// @param calls the channel to the services; each call is authenticated by its own metadata
    /// @param maxTextBytes the maximum size of the JSON of one message
    /// @param patienceMillis the timeout for receiving the body of a single-request call, and for a client that
    ///     reads nothing
    /// @param memory the budgets for requests and open streams
    /// @param answers the memory budget for responses that are buffered until they are written
    record CallContext(
            InProcessChannel calls,
            int maxTextBytes,
            long patienceMillis,
            ClientMemory memory,
            ResponseMemoryBudget answers) {}

    /// Creates a gateway with its own memory budgets.
    ///
    /// @param calls the channel to the member's services
    /// @param maxMessageBytes the maximum size of a gRPC request
    /// @param patienceMillis the timeout for receiving the body of a single-request call, and for a client that
    ///     reads nothing
    public Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis) {
        this(calls, maxMessageBytes, patienceMillis, ClientMemory.ofHeap());
    }

    /// Creates a gateway that shares its request and stream budgets with gRPC.
    public Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis, ClientMemory memory) {
        this(calls, maxMessageBytes, patienceMillis, memory, responseBudget());
    }

    /// Creates a gateway with the given response budget.
    ///
    /// @param answers the memory budget for responses that are buffered until they are written
    Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis, ResponseMemoryBudget answers) {
        this(calls, maxMessageBytes, patienceMillis, ClientMemory.ofHeap(), answers);
    }

    private Gateway(
            InProcessChannel calls,
            int maxMessageBytes,
            long patienceMillis,
            ClientMemory memory,
            ResponseMemoryBudget answers) {
        int maxText =
                (int) Math.min(Integer.MAX_VALUE - 8L, (long) TEXT_PER_BYTE * maxMessageBytes + TEXT_OVERHEAD_BYTES);
        callContext = new CallContext(calls, maxText, patienceMillis, memory, answers);
        release = () -> Releases.DEFAULT;
    }

    private Gateway(CallContext callContext, Supplier<Version> release) {
        this.callContext = callContext;
        this.release = release;
    }

    private static ResponseMemoryBudget responseBudget() {
        var share = HeapPlan.CURRENT.newShare(Budget.GATEWAY_RESPONSES);
        return new ResponseMemoryBudget(share, ResponseMemoryBudget.FREE_BYTES);
    }

    /// Makes the budget for buffered responses borrow from a pool.
    public void join(HeapPool pool) {
        callContext.answers().join(pool);
    }

    /// Returns a copy of this gateway that parses requests and formats errors like the presented release instead of
    /// 3.3.
    public Gateway presenting(Supplier<Version> presented) {
        return new Gateway(callContext, presented);
    }

    /// Returns a handler for one connection, to install between the HTTP codec and the router. It expects one
    /// request at a time, and passes on requests for other paths.
    public ChannelHandler newHandler() {
        return new GatewayHandler(callContext, release);
    }
}
