package dev.cetera.http.json;

import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.Channel;
import io.netty.channel.ChannelHandler;
import java.util.concurrent.atomic.AtomicLong;

/// Serves all calls as JSON over HTTP. Shared.
public final class Gateway {
    /// Of requests that have come in part, on all connections together.
    private static final long MAX_PARTIAL_BYTES = 64L << 20;

    /// Base64 makes four bytes of three, and there are names and blanks.
    private static final int TEXT_PER_BYTE = 2;

    private static final int TEXT_MORE = 64 << 10;

    /// For answers of transactions and deletions, and what streams tell: they are written from memory.
    private static final double HEAP_SHARE = 0.125;

    private final CallContext callContext;

    /// What every exchange needs. Shared.
    ///
    /// @param calls        calls of the services, in the name of whoever their metadata says
    /// @param maxTextBytes of the JSON of one message
    /// @param patienceMillis for the body of a call with one request, and for a client that reads nothing
    /// @param partialBytes of requests that have come in part, on all connections
    /// @param answers      for what has to be held until it is written
    record CallContext(
            Channel calls,
            int maxTextBytes,
            long patienceMillis,
            AtomicLong partialBytes,
            ResponseMemoryBudget answers) {
        boolean hasRoom() {
            return partialBytes.get() <= MAX_PARTIAL_BYTES;
        }
    }

    /// @param calls           how the member's services are called
    /// @param maxMessageBytes of a gRPC request
    /// @param patienceMillis  in which the body of a call with one request must have come, and a client must read
    ///     something
    public Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis) {
        this(calls, maxMessageBytes, patienceMillis, ResponseMemoryBudget.ofHeap(HEAP_SHARE));
    }

    /// As above.
    ///
    /// @param answers for what has to be held until it is written
    Gateway(InProcessChannel calls, int maxMessageBytes, long patienceMillis, ResponseMemoryBudget answers) {
        int maxText = (int) Math.min(Integer.MAX_VALUE - 8L, (long) TEXT_PER_BYTE * maxMessageBytes + TEXT_MORE);
        callContext = new CallContext(calls.channel(), maxText, patienceMillis, new AtomicLong(), answers);
    }

    /// For one connection, to stand between HTTP's codec and the pages. It takes one request at a time, and
    /// passes on what is not the gateway's.
    public ChannelHandler newHandler() {
        return new GatewayHandler(callContext);
    }
}
