package dev.cetera.http.json;

import dev.cetera.apply.ResponseMemoryBudget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Joins the first parts of a stream's message while memory is available, because some clients treat each HTTP chunk as
/// one message. Confined to the event loop.
final class MessageParts {
    /// As JSON, this is more than [JsonResponse] writes in one chunk.
    private static final int MAX_BUFFERED_BYTES = 6 << 20;

    private final ResponseMemoryBudget budget;
    private final List<byte[]> bufferedParts = new ArrayList<>();
    private int bufferedBytes;
    /// Whether a part of the current message has been passed on, after which joining has no use.
    private boolean split;

    MessageParts(ResponseMemoryBudget budget) {
        this.budget = budget;
    }

    /// Keeps a part that is not the last, and returns whether it did.
    boolean tryBuffer(byte[] part) {
        if (split || bufferedBytes + part.length > MAX_BUFFERED_BYTES || !budget.tryReserve(part.length)) {
            return false;
        }
        bufferedParts.add(part);
        bufferedBytes += part.length;
        return true;
    }

    /// Returns the bytes reserved from the budget. [#take] passes the reservation to its caller.
    long bufferedBytes() {
        return bufferedBytes;
    }

    /// Returns the parts that are held, followed by the given one.
    byte[] take(byte[] part, boolean isLast) {
        split = !isLast;
        if (bufferedParts.isEmpty()) {
            return part;
        }
        var joined = ByteBuffer.allocate(bufferedBytes + part.length);
        bufferedParts.forEach(joined::put);
        bufferedParts.clear();
        bufferedBytes = 0;
        return joined.put(part).array();
    }

    void drop() {
        budget.release(bufferedBytes);
        bufferedParts.clear();
        bufferedBytes = 0;
    }
}
