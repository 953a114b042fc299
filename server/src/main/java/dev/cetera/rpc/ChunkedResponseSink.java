package dev.cetera.rpc;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// Sends a call's large response in chunks. grpc-java buffers a whole message until the client reads it, whereas this
/// sink requests each chunk only when the transport can take it. Chunks end at field boundaries so that they can be
/// parsed as they arrive; on a [DirectConnection] they may end anywhere.
///
/// Thread-safe: any thread may call [#send]; a [Source] is asked for one chunk at a time.
public interface ChunkedResponseSink {
    /// Where a call has it among its attributes.
    Attributes.Key<ChunkedResponseSink> KEY = Attributes.Key.create("cetera-outlet");

    /// Where a call has its stream when a service may get it later than it begins.
    Attributes.Key<Integer> STREAM = Attributes.Key.create("cetera-stream");

    /// One message in pieces.
    interface Source {
        /// Makes the next piece, on a thread where that may take its time.
        ///
        /// @param bytes as long as there is room for; what can't be cut may be longer
        /// @param chunkConsumer told once
        void next(int bytes, ChunkConsumer chunkConsumer);

        /// The whole message has been given to the connection: the call may be closed.
        void sent();

        /// The client is gone, or does not read: nothing more is wanted. Not told after [#sent].
        void dropped();
    }

    /// Receives one chunk.
    interface ChunkConsumer {
        /// There is one.
        ///
        /// @param piece never empty, not changed afterwards
        /// @param last  of the message
        void piece(byte[] piece, int length, boolean last);

        /// There is no next piece, though the message is not complete: the call is cut off.
        void none();
    }

    /// The stream of the call that is just beginning on this thread, 0 for none: for those who are in
    /// [io.grpc.ServerCallHandler#startCall].
    int beginning();

    /// Sends a message on a stream, behind the headers that gRPC has sent on it or is about to send. Nothing
    /// else is sent on it by gRPC until [Source#sent].
    ///
    /// @param size of the message; what the source gives must come to as much
    void send(int stream, int size, Source source);

    /// Runs what gives gRPC a short answer: at once, or on the event loop, with what else the caller's
    /// [dev.cetera.loop.BatchScope] has for clients.
    default void together(Runnable answer) {
        answer.run();
    }

    /// Bytes of answers that gRPC has been given and has not sent yet, more or, when negative, fewer. Those
    /// that are counted here hold back [#whenRoom].
    void unsent(int change);

    /// Returns whether so many response bytes are unsent that reads must be refused. [#whenRoom] alone is no bound,
    /// because any number of linearizable reads can start before the first one is answered.
    default boolean isOverloaded() {
        return false;
    }

    /// A call that is scheduled to produce a potentially large response.
    interface ScheduledCall {
        /// Of its request, which is held until it begins.
        long bytes();

        void begin();

        /// It never begins, since too much waits already.
        void refuse();
    }

    /// Lets a call begin, on the event loop: at once, or when this connection has taken enough of the answers
    /// before.
    void whenRoom(ScheduledCall call);

    /// Of a call; null when it comes from within the member, and wants its answers whole.
    static @Nullable ChunkedResponseSink of(ServerCall<?, ?> call) {
        return call.getAttributes().get(KEY);
    }

    /// The stream of a call that a service is just getting, 0 for none.
    static int stream(ServerCall<?, ?> call) {
        var known = call.getAttributes().get(STREAM);
        var sink = of(call);
        return known != null ? known : sink != null ? sink.beginning() : 0;
    }
}
