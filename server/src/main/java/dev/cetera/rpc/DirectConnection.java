package dev.cetera.rpc;

import dev.cetera.memory.Reservation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Direct access to a call's connection, for sending messages in bulk. grpc-java handles messages one at a time, with
/// an overhead of several times the cost of the message itself. Thread-safe.
public interface DirectConnection extends ChunkedResponseSink {
    /// Messages as they stand on the wire, in arrays that are not changed afterwards.
    ///
    /// @param before those that come first; none, unless there are large ones, which others may be sent too
    /// @param bytes  the last one, longer than what belongs to the messages perhaps
    /// @param length of what belongs to them in the last one
    /// @param number of the messages
    record Frames(List<byte[]> before, byte[] bytes, int length, int number) {
        /// Before each message: whether it is compressed, which none of these is, and four bytes for its length.
        public static final int PREFIX_BYTES = 5;

        /// Of the messages alone.
        public int contentBytes() {
            int sum = length - number * PREFIX_BYTES;
            for (var array : before) {
                sum += array.length;
            }
            return sum;
        }
    }

    /// Sends messages on a stream, in the order of the calls. gRPC has sent the stream's headers before, or is
    /// about to; it sends nothing else until its end.
    ///
    /// @param gone told on the event loop when they have left for the client, or never will
    void pass(int stream, Frames messages, Runnable gone);

    /// Returns the reservation of a call with a single request, or null if there is none. Event loop only.
    default @Nullable Reservation reservation(int stream) {
        return null;
    }

    /// Resets a stream and discards its unsent messages. The client sees an error after which it resumes a watch.
    void abort(int stream);

    /// Runs something on the event loop, behind all that was passed before.
    void after(Runnable what);
}
