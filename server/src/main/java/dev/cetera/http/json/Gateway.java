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
    private static final int JSON_BYTES_PER_PROTO_BYTE = 2;

    private static final int JSON_OVERHEAD_BYTES = 64 << 10;

    private final CallContext callContext;
    private final Supplier<Version> release;

    /// The dependencies and limits that all gateway calls share. Thread-safe.
    ///
    /// @param channel the channel to the services; each call is authenticated by its own metadata
    /// @param maxJsonBytes the maximum size of the JSON of one message
    /// @param ioTimeoutMillis the timeout for receiving the body of a single-request call
    /// @param memory the budgets for requests and open streams
    /// @param responseMemory the memory budget for joining the parts of messages
    record CallContext(
            InProcessChannel channel,
            int maxJsonBytes,
            long ioTimeoutMillis,
            ClientMemory memory,
            ResponseMemoryBudget responseMemory) {}

    /// Creates a gateway with its own memory budgets.
    ///
    /// @param channel the channel to the member's services
    /// @param maxMessageBytes the maximum size of a gRPC request
    /// @param ioTimeoutMillis the timeout for receiving the body of a single-request call
    public Gateway(InProcessChannel channel, int maxMessageBytes, long ioTimeoutMillis) {
        this(channel, maxMessageBytes, ioTimeoutMillis, ClientMemory.ofHeap());
    }

    /// Creates a gateway that shares its request and stream budgets with gRPC.
    public Gateway(InProcessChannel channel, int maxMessageBytes, long ioTimeoutMillis, ClientMemory memory) {
        this(channel, maxMessageBytes, ioTimeoutMillis, memory, responseBudget());
    }

    /// Creates a gateway with the given response budget.
    ///
    /// @param responseMemory the memory budget for joining the parts of messages
    Gateway(InProcessChannel channel, int maxMessageBytes, long ioTimeoutMillis, ResponseMemoryBudget responseMemory) {
        this(channel, maxMessageBytes, ioTimeoutMillis, ClientMemory.ofHeap(), responseMemory);
    }

    private Gateway(
            InProcessChannel channel,
            int maxMessageBytes,
            long ioTimeoutMillis,
            ClientMemory memory,
            ResponseMemoryBudget responseMemory) {
        int maxJsonBytes = (int) Math.min(
                Integer.MAX_VALUE - 8L, (long) JSON_BYTES_PER_PROTO_BYTE * maxMessageBytes + JSON_OVERHEAD_BYTES);
        callContext = new CallContext(channel, maxJsonBytes, ioTimeoutMillis, memory, responseMemory);
        release = () -> Releases.OLDEST;
    }

    private Gateway(CallContext callContext, Supplier<Version> release) {
        this.callContext = callContext;
        this.release = release;
    }

    private static ResponseMemoryBudget responseBudget() {
        var share = HeapPlan.CURRENT.newShare(Budget.GATEWAY_RESPONSES);
        return new ResponseMemoryBudget(share, ResponseMemoryBudget.UNRESERVED_BYTES);
    }

    /// Makes the budget for buffered responses borrow from a pool.
    public void attach(HeapPool pool) {
        callContext.responseMemory().attach(pool);
    }

    /// Returns a copy of this gateway that parses requests and formats errors like the presented release instead of
    /// 3.3.
    public Gateway withRelease(Supplier<Version> presentedRelease) {
        return new Gateway(callContext, presentedRelease);
    }

    /// Returns a handler for one connection, to install between the HTTP codec and the router. It expects one
    /// request at a time, and passes on requests for other paths.
    public ChannelHandler newHandler() {
        return new GatewayHandler(callContext, release);
    }
}
