package dev.cetera.http.json;

import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.memory.ClientMemory;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import io.grpc.Channel;
import io.netty.channel.ChannelHandler;
import java.util.function.Supplier;

/// The JSON gateway, which serves the gRPC methods as JSON over HTTP. Thread-safe.
public final class Gateway {
    /// Base64 makes four bytes of three, and there are names and blanks.
    private static final int TEXT_PER_BYTE = 2;

    private static final int TEXT_MORE = 64 << 10;

    /// For answers of transactions and deletions, and what streams tell: they are written from memory.
    private static final double HEAP_SHARE = 0.125;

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
            Channel calls, int maxTextBytes, long patienceMillis, ClientMemory memory, ResponseMemoryBudget answers) {}

    /// @param calls           how the member's services are called
    /// @param maxMessageBytes of a gRPC request
    /// @param patienceMillis  in which the body of a call with one request must have come, and a client must read
    ///     something
    public Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis) {
        this(calls, maxMessageBytes, patienceMillis, ClientMemory.ofHeap());
    }

    /// As above, with budgets that are shared with gRPC.
    public Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis, ClientMemory memory) {
        this(calls, maxMessageBytes, patienceMillis, memory, ResponseMemoryBudget.ofHeap(HEAP_SHARE));
    }

    /// As above.
    ///
    /// @param answers for what has to be held until it is written
    Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis, ResponseMemoryBudget answers) {
        this(calls, maxMessageBytes, patienceMillis, ClientMemory.ofHeap(), answers);
    }

    private Gateway(
            InProcessChannel calls,
            int maxMessageBytes,
            long patienceMillis,
            ClientMemory memory,
            ResponseMemoryBudget answers) {
        int maxText = (int) Math.min(Integer.MAX_VALUE - 8L, (long) TEXT_PER_BYTE * maxMessageBytes + TEXT_MORE);
        callContext = new CallContext(calls.channel(), maxText, patienceMillis, memory, answers);
        release = () -> Releases.DEFAULT;
    }

    private Gateway(CallContext callContext, Supplier<Version> release) {
        this.callContext = callContext;
        this.release = release;
    }

    /// Returns this gateway with the errors and the parsing of the presented release, instead of those of 3.3.
    public Gateway presenting(Supplier<Version> presented) {
        return new Gateway(callContext, presented);
    }

    /// For one connection, to stand between HTTP's codec and the pages. It takes one request at a time, and
    /// passes on what is not the gateway's.
    public ChannelHandler newHandler() {
        return new GatewayHandler(callContext, release);
    }
}
