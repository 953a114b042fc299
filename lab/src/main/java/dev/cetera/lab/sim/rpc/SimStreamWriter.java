package dev.cetera.lab.sim.rpc;

import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.rpc.DirectConnection;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Writes a service's responses to a [SimServerCall] directly, bypassing gRPC as a real listener does. An event loop
/// performs the writes in submission order. Events wait while the client applies backpressure, are sent before the call
/// closes, and are released if the client disconnects. Confined to the simulation thread.
final class SimStreamWriter implements DirectConnection {
    /// The ID of the connection's only stream.
    private static final int STREAM = 1;

    /// The maximum chunk size of a large response, scaled down like all simulated limits.
    private static final int MAX_CHUNK_BYTES = 4_000;

    /// One in this many large responses goes to a client that pauses, either at the start or after a few small chunks.
    private static final int SLOW_CLIENT_ONE_IN = 10;

    private static final int SMALL_CHUNK_BYTES = 100;

    private static final long MAX_PAUSE = 2 * EventQueue.SECOND;

    /// The gRPC status of a stream that is reset for using too many resources.
    private static final Status RESET_STATUS = Status.RESOURCE_EXHAUSTED.withDescription("Bandwidth exhausted");

    private final SimCall<?, ?> client;
    private final SimServerCall<?, ?> call;
    private final Random random;

    /// The event loop's tasks. Each iteration takes the head of the queue, which preserves order under any delay.
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

    /// The writes that wait for the flow-control window, in order.
    private final ArrayDeque<Runnable> pendingWrites = new ArrayDeque<>();

    private @Nullable ChunkCollector response;
    /// The bytes so far of a message that is passed in parts.
    private byte[] partialMessage = {};

    private boolean inUse;

    SimStreamWriter(SimCall<?, ?> client, SimServerCall<?, ?> call) {
        this.client = client;
        this.call = call;
        this.random = client.channel().random();
    }

    /// Runs a task on the event loop. A real one is another thread, which often finishes before the caller continues.
    private void runOnEventLoop(Runnable task) {
        SimThread.yieldPoint();
        if (tasks.isEmpty() && random.nextInt(4) != 0) {
            task.run();
        } else {
            tasks.add(task);
            client.scheduleOnServer(
                    random.nextInt(500) * EventQueue.MICROSECOND,
                    () -> tasks.remove().run());
        }
    }

    /// Fails the run. A stream is aborted only when unread events take an eighth of the heap, and simulated events
    /// take a few kilobytes.
    @Override
    public void abort(int stream) {
        throw new IllegalStateException("a watch stream was reset for lack of memory");
    }

    // Called by the server call

    /// Returns whether events use this writer, in which case gRPC does not track readiness for them.
    boolean isInUse() {
        return inUse;
    }

    /// Flushes all waiting writes if the window is open. gRPC does not hold back queued messages either.
    void resume() {
        if (client.isWindowOpen()) {
            flush();
        }
    }

    /// Flushes all waiting writes, regardless of the window.
    void flush() {
        while (!pendingWrites.isEmpty()) {
            pendingWrites.remove().run();
        }
    }

    /// Releases pending output after the client has disconnected and the service has been notified.
    void onCancelled() {
        flush();
        if (response != null) {
            response.drop();
        }
    }

    // Called by the service

    @Override
    public int startingStreamId() {
        return call.isStarting() ? STREAM : 0;
    }

    private void requireOpen(int stream) {
        require(stream == STREAM, "a message is sent on no stream");
        call.requireOpen();
    }

    @Override
    public void sendFrames(int stream, Frames messages, Runnable onSent) {
        runOnEventLoop(() -> {
            requireOpen(stream);
            inUse = true;
            for (byte[] message : split(messages)) {
                pendingWrites.add(() -> client.sendResponse(message));
            }
            pendingWrites.add(onSent);
            if (call.isCancelled()) {
                flush();
            } else {
                resume();
            }
        });
    }

    private List<byte[]> split(Frames messages) {
        var buffer = new ByteArrayOutputStream();
        int messageCount = partialMessage.length == 0 ? 0 : -1;
        buffer.writeBytes(partialMessage);
        partialMessage = new byte[0];
        messages.leadingArrays().forEach(buffer::writeBytes);
        buffer.write(messages.bytes(), 0, messages.length());
        var in = ByteBuffer.wrap(buffer.toByteArray());
        var parts = new ArrayList<byte[]>();
        while (in.hasRemaining()) {
            require(in.get() == 0, "a message is compressed");
            int length = in.getInt();
            messageCount++;
            require(length >= 0, "a message length is not as declared");
            if (length > in.remaining()) {
                partialMessage = Arrays.copyOfRange(in.array(), in.position() - Frames.PREFIX_BYTES, in.limit());
                break;
            }
            var part = new byte[length];
            in.get(part);
            parts.add(part);
        }
        require(messageCount == messages.messageCount(), "the message count is not as declared");
        return parts;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException(message);
        }
    }

    @Override
    public void runAfterWrites(int stream, Runnable action) {
        runOnEventLoop(action);
    }

    @Override
    public void runBatched(Runnable task) {
        runOnEventLoop(task);
    }

    @Override
    public void send(int stream, int size, Source source) {
        runOnEventLoop(() -> {
            requireOpen(stream);
            var collector = new ChunkCollector(size, source);
            response = collector;
            if (call.isCancelled()) {
                collector.drop();
            } else {
                client.scheduleOnServer(0, collector::resume);
            }
        });
    }

    @Override
    public void adjustUnsentBytes(int delta) {
        SimThread.yieldPoint();
        client.addUnsentBytes(delta);
    }

    /// Starts the call immediately; a simulated connection has no limit on concurrent responses.
    @Override
    public void startWhenWritable(ScheduledCall scheduledCall) {
        scheduledCall.begin();
    }

    /// Collects the chunks of one response and delivers them to the client as a single message.
    private final class ChunkCollector implements ChunkConsumer {
        private final int size;
        private final Source source;
        private final ByteArrayOutputStream received = new ByteArrayOutputStream();

        /// The number of chunks that the client reads before it pauses; negative if it does not pause.
        private int chunksUntilPause = random.nextInt(SLOW_CLIENT_ONE_IN) == 0 ? random.nextInt(3) : -1;

        private boolean finished;

        ChunkCollector(int size, Source source) {
            this.size = size;
            this.source = source;
        }

        void resume() {
            if (finished) {
                return;
            }
            if (chunksUntilPause-- == 0) {
                client.scheduleOnServer(random.nextLong(MAX_PAUSE), this::resume);
            } else {
                source.nextChunk(1 + random.nextInt(chunksUntilPause < 0 ? MAX_CHUNK_BYTES : SMALL_CHUNK_BYTES), this);
            }
        }

        @Override
        public void onChunk(byte[] chunk, int length, boolean last) {
            runOnEventLoop(() -> {
                if (!finished) {
                    add(chunk, length, last);
                }
            });
        }

        private void add(byte[] chunk, int length, boolean last) {
            received.write(chunk, 0, length);
            require(
                    length > 0 && received.size() <= size && last == (received.size() == size),
                    "a message length is not as declared");
            if (last) {
                finished = true;
                client.sendResponse(received.toByteArray());
                source.onSent();
            } else {
                resume();
            }
        }

        @Override
        public void onFailure() {
            runOnEventLoop(() -> {
                if (!finished) {
                    client.sendClose(RESET_STATUS, new Metadata());
                    call.onCancelled();
                }
            });
        }

        void drop() {
            if (!finished) {
                finished = true;
                source.onDropped();
            }
        }
    }
}
