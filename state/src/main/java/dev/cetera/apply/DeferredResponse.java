package dev.cetera.apply;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.SpareMemory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/// The response to a delete or a transaction whose larger reads have not been done yet. Its receiver must close the
/// cursor, or read it to its end.
///
/// @param message lacks the key-values and the `more` flag of those reads
/// @param operations for each range of the cursor, the number of its operation; see [ResponseOutline]
public record DeferredResponse(Message message, List<Integer> operations, RangeCursor cursor) {
    /// Returns the outline, once the cursor has measured its ranges.
    public <M extends Message> ResponseOutline<M> outline(Class<M> type) {
        var gaps = new ArrayList<ResponseOutline.Gap>();
        var truncated = new HashMap<Integer, UnaryOperator<Message>>();
        for (int i = 0; i < operations.size(); i++) {
            var part = cursor.parts().get(i);
            if (part.kvCount() > 0) {
                gaps.add(new ResponseOutline.Gap(operations.get(i), part.kvCount(), part.bytes()));
            }
            if (part.more()) {
                truncated.put(
                        operations.get(i),
                        range -> ((RangeResponse) range)
                                .toBuilder().setMore(true).build());
            }
        }
        return new ResponseOutline<>(ResponseOutline.edit(type.cast(message), truncated), gaps);
    }

    /// Does the reads on this thread, without a bound on memory, and returns the complete response.
    public Message readAll() throws IOException {
        cursor.measure(Long.MAX_VALUE, Long.MAX_VALUE, () -> {}, SpareMemory.NONE);
        return outline(Message.class).fill(Objects.requireNonNull(cursor.allKvs()));
    }
}
