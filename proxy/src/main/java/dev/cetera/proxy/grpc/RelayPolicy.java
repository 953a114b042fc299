package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import dev.cetera.rpc.ChunkedResponseSink;
import io.grpc.ServerCall;
import java.io.InputStream;

/// Decides when a [StreamRelay] starts, and how far it reads ahead of its client. Thread-safe.
sealed interface RelayPolicy {
    /// Called once for each call, on its event loop.
    void prepare(ServerCall<InputStream, ByteString> call);

    /// Runs `start` when the relay may open its stream.
    void admit(StreamRelay<?> relay, Runnable start);

    /// Called when the relay has ended, whether or not it has started.
    void release(StreamRelay<?> relay);

    /// Returns the unsent bytes up to which the next response is requested.
    int readAheadBytes();

    /// For streams that send much and then finish. They take turns, and request the next response from the member
    /// only when the client is ready for it.
    record Transfer(TransferQueue queue) implements RelayPolicy {
        @Override
        public void prepare(ServerCall<InputStream, ByteString> call) {
            ChunkedResponseSink.markTransferring(call);
        }

        @Override
        public void admit(StreamRelay<?> relay, Runnable start) {
            queue.add(relay, start);
        }

        @Override
        public void release(StreamRelay<?> relay) {
            queue.remove(relay);
        }

        @Override
        public int readAheadBytes() {
            return 0;
        }
    }

    /// For streams that are mostly idle and never finish, so that they must not take turns. They read ahead of
    /// their client, because no budget counts what waits in the window of the member's stream. That window then
    /// fills only behind an equal number of counted bytes.
    record Observer() implements RelayPolicy {
        @Override
        public void prepare(ServerCall<InputStream, ByteString> call) {}

        @Override
        public void admit(StreamRelay<?> relay, Runnable start) {
            start.run();
        }

        @Override
        public void release(StreamRelay<?> relay) {}

        @Override
        public int readAheadBytes() {
            return 4 << 20;
        }
    }
}
