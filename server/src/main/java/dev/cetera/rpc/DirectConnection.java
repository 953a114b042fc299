package dev.cetera.rpc;

import dev.cetera.memory.Reservation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Direct access to a call's connection, for sending messages in bulk. grpc-java handles messages one at a time, with
/// an overhead of several times the cost of the message itself. Thread-safe.
public interface DirectConnection extends ChunkedResponseSink {
    /// Messages in gRPC wire format, in arrays that must not be modified afterward. The last message may be
    /// incomplete; the following instances then hold the rest of it and nothing else.
    ///
    /// @param leadingArrays the leading arrays; empty unless there are large messages, which may be shared with
    ///     other streams
    /// @param bytes the last array, which may have unused space at its end
    /// @param length the number of bytes used in the last array
    /// @param messageCount the number of messages that begin here
    record Frames(List<byte[]> leadingArrays, byte[] bytes, int length, int messageCount) {
        /// The size of the prefix of each message: the compressed flag, always 0 here, and a four-byte length.
        public static final int PREFIX_BYTES = 5;

        /// Returns the total size of the messages without their prefixes.
        public int contentBytes() {
            int sum = length - messageCount * PREFIX_BYTES;
            for (var array : leadingArrays) {
                sum += array.length;
            }
            return sum;
        }
    }

    /// Sends messages on a stream, in call order. grpc-java has sent the stream's headers or is about to, and must
    /// send nothing else before the trailers.
    ///
    /// @param onComplete run on the event loop when the messages have been written or the write has failed
    void sendFrames(int streamId, Frames messages, Runnable onComplete);

    /// Returns the reservation of a call with a single request, or null if there is none. Event loop only.
    default @Nullable Reservation reservation(int streamId) {
        return null;
    }

    /// Returns whether a stream's client has [stalled][dev.cetera.memory.StallClock].
    default boolean isStalled(int streamId) {
        return false;
    }

    /// Resets a stream and discards its unsent messages. The client sees an error after which it resumes a watch.
    void abort(int streamId);

    /// Runs a task on the event loop, after all earlier calls to [#sendFrames] for a stream.
    void runAfterWrites(int streamId, Runnable task);
}
