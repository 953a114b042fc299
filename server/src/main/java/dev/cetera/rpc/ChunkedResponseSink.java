package dev.cetera.rpc;

import dev.cetera.memory.UnsentAccount;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Sends a call's large response in chunks. grpc-java buffers a whole message until the client reads it, whereas this
/// sink requests each chunk only when the transport can take it. Chunks end at field boundaries so that they can be
/// parsed as they arrive; on a [DirectConnection] they may end anywhere.
///
/// Thread-safe: any thread may call [#send]; a [Source] is asked for one chunk at a time.
public interface ChunkedResponseSink {
    /// The call attribute that holds the sink.
    Attributes.Key<ChunkedResponseSink> KEY = Attributes.Key.create("cetera-outlet");

    /// The call attribute that holds the stream ID, for a call that may reach its service after it has started.
    Attributes.Key<Integer> STREAM_ID = Attributes.Key.create("cetera-stream");

    /// The call attribute that holds the account of the client's connection. The member's own calls have none.
    Attributes.Key<UnsentAccount> UNSENT = Attributes.Key.create("cetera-unsent");

    /// Produces one message in chunks.
    interface Source {
        /// Returns by how much a chunk may exceed its preferred size.
        default int maxItemBytes() {
            return 0;
        }

        /// Produces the next chunk, on a thread that may block.
        ///
        /// @param bytes the preferred maximum size; an indivisible chunk may be larger
        /// @param chunkConsumer called exactly once
        void nextChunk(int bytes, ChunkConsumer chunkConsumer);

        /// Called when the whole message has been passed to the connection, so that the call may be closed.
        void onSent();

        /// Called when the client has disconnected or stalled, so that no more chunks are needed. Never called
        /// after [#onSent].
        void onDropped();
    }

    /// Receives one chunk.
    interface ChunkConsumer {
        /// Receives the next chunk.
        ///
        /// @param chunk the chunk, which is never empty and must not be modified afterward
        /// @param last whether it is the last chunk of the message
        void onChunk(byte[] chunk, int length, boolean last);

        /// Reports that the rest of the message cannot be produced, which aborts the call.
        void onFailure();
    }

    /// Returns the stream ID of the call that is starting on this thread, or 0 if there is none. For use within
    /// [io.grpc.ServerCallHandler#startCall].
    int startingStreamId();

    /// Sends a message on a stream, after the headers that grpc-java has sent or is about to send. grpc-java must
    /// send nothing else on the stream until [Source#onSent] is called.
    ///
    /// @param size the size of the message, which must equal the total size of the chunks
    void send(int streamId, int size, Source source);

    /// Sets whether a call holds a view of the store or a file until its client has read on. It is then cancelled if
    /// the client stalls for the timeout and others need these. A response passed to [#send] counts as such.
    default void setTransferring(int streamId, boolean transferring) {}

    /// Runs a task that sends a small response: immediately, or on the event loop together with the other responses
    /// of the caller's [dev.cetera.loop.BatchScope].
    default void runBatched(Runnable task) {
        task.run();
    }

    /// Adjusts the number of response bytes that grpc-java has buffered but not sent; `deltaBytes` may be negative.
    /// These bytes delay the calls passed to [#startWhenWritable].
    void adjustUnsentBytes(int deltaBytes);

    /// The same for bytes that must delay no call; see [UnsentAccount#addPacedBytes].
    default void adjustPacedBytes(int deltaBytes) {
        adjustUnsentBytes(deltaBytes);
    }

    /// Returns whether so many response bytes are unsent that a response which cannot wait must be dropped.
    default boolean isOverloaded() {
        return false;
    }

    /// A call that is scheduled to produce a potentially large response.
    interface ScheduledCall {
        /// Returns the size of the request, which is held in memory until the call starts.
        long bytes();

        void begin();

        /// Rejects the call without starting it, because the queue is full.
        void reject();
    }

    /// Starts a call on the event loop: immediately, or once the connection has drained enough of its earlier
    /// responses.
    void startWhenWritable(ScheduledCall call);

    /// Returns the sink of a call, or null for an in-process call that needs whole responses.
    static @Nullable ChunkedResponseSink of(ServerCall<?, ?> call) {
        return call.getAttributes().get(KEY);
    }

    static UnsentAccount account(Attributes attributes) {
        return Objects.requireNonNullElse(attributes.get(UNSENT), UnsentAccount.UNMETERED);
    }

    /// Marks a call that is being passed to its service as [transferring][#setTransferring] until it ends.
    static void markTransferring(ServerCall<?, ?> call) {
        var sink = of(call);
        if (sink != null) {
            sink.setTransferring(streamId(call), true);
        }
    }

    /// Returns the stream ID of a call that is being passed to its service, or 0 if it has none.
    static int streamId(ServerCall<?, ?> call) {
        var streamId = call.getAttributes().get(STREAM_ID);
        var sink = of(call);
        return streamId != null ? streamId : sink != null ? sink.startingStreamId() : 0;
    }
}
