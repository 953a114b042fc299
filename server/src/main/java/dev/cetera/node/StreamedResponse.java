package dev.cetera.node;

import com.google.protobuf.Message;
import dev.cetera.apply.ResponseOutline;
import org.jspecify.annotations.Nullable;

/// A response whose key-values, if they are large, are read while it is sent.
///
/// @param stream the key-values of the outline's gaps, in order; null if it has none. The receiver must close it
public record StreamedResponse<M extends Message>(
        ResponseOutline<M> outline, @Nullable StreamedRange stream) {
    /// Returns a response that is entirely in memory.
    public static <M extends Message> StreamedResponse<M> complete(M message) {
        return new StreamedResponse<>(ResponseOutline.complete(message), null);
    }

    /// Returns the message, which lacks the key-values of [#stream].
    public M message() {
        return outline.message();
    }

    /// Returns this response with another message that has the same operations.
    public StreamedResponse<M> withMessage(M message) {
        return new StreamedResponse<>(new ResponseOutline<>(message, outline.gaps()), stream);
    }

    /// Returns the size of the key-values that the message lacks in one operation.
    public long missingBytes(int operation) {
        long bytes = 0;
        for (var gap : outline.gaps()) {
            bytes += gap.operation() == operation ? gap.bytes() : 0;
        }
        return bytes;
    }
}
