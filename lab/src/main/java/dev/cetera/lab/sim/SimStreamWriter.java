package dev.cetera.lab.sim;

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
    private static final Status CUT_OFF = Status.RESOURCE_EXHAUSTED.withDescription("Bandwidth exhausted");

    private final SimCall<?, ?> client;
    private final SimServerCall<?, ?> call;
    private final Random random;

    /// The event loop's tasks. Each iteration takes the head of the queue, which preserves order under any delay.
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

    /// The writes that wait for the flow-control window, in order.
    private final ArrayDeque<Runnable> pendingWrites = new ArrayDeque<>();

    private @Nullable Pieces response;
    /// The bytes so far of a message that is passed in parts.
    private byte[] incomplete = {};

    private boolean inUse;

    SimStreamWriter(SimCall<?, ?> client, SimServerCall<?, ?> call) {
        this.client = client;
        this.call = call;
        this.random = client.channel().random();
    }

    /// Runs a task on the event loop. A real one is another thread, which often finishes before the caller continues.
    private void onLoop(Runnable task) {
        SimThread.yieldPoint();
        if (tasks.isEmpty() && random.nextInt(4) != 0) {
            task.run();
        } else {
            tasks.add(task);
            client.later(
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
            clear();
        }
    }

    /// Flushes all waiting writes, regardless of the window.
    void clear() {
        while (!pendingWrites.isEmpty()) {
            pendingWrites.remove().run();
        }
    }

    /// Releases pending output after the client has disconnected and the service has been notified.
    void cancelled() {
        clear();
        if (response != null) {
            response.drop();
        }
    }

    // Called by the service

    @Override
    public int beginning() {
        return call.isBeginning() ? STREAM : 0;
    }

    private void requireOpen(int stream) {
        require(stream == STREAM, "a message is sent on no stream");
        call.requireOpen();
    }

    @Override
    public void pass(int stream, Frames messages, Runnable gone) {
        onLoop(() -> {
            requireOpen(stream);
            inUse = true;
            for (byte[] message : split(messages)) {
                pendingWrites.add(() -> client.sent(message));
            }
            pendingWrites.add(gone);
            if (call.isCancelled()) {
                clear();
            } else {
                resume();
            }
        });
    }

    private List<byte[]> split(Frames messages) {
        var all = new ByteArrayOutputStream();
        int begun = incomplete.length == 0 ? 0 : -1;
        all.writeBytes(incomplete);
        incomplete = new byte[0];
        messages.before().forEach(all::writeBytes);
        all.write(messages.bytes(), 0, messages.length());
        var in = ByteBuffer.wrap(all.toByteArray());
        var parts = new ArrayList<byte[]>();
        while (in.hasRemaining()) {
            require(in.get() == 0, "a message is compressed");
            int length = in.getInt();
            begun++;
            require(length >= 0, "a message length is not as declared");
            if (length > in.remaining()) {
                incomplete = Arrays.copyOfRange(in.array(), in.position() - Frames.PREFIX_BYTES, in.limit());
                break;
            }
            var part = new byte[length];
            in.get(part);
            parts.add(part);
        }
        require(begun == messages.number(), "the message count is not as declared");
        return parts;
    }

    private static void require(boolean holds, String complaint) {
        if (!holds) {
            throw new IllegalStateException(complaint);
        }
    }

    @Override
    public void after(Runnable what) {
        onLoop(what);
    }

    @Override
    public void together(Runnable sending) {
        onLoop(sending);
    }

    @Override
    public void send(int stream, int size, Source source) {
        onLoop(() -> {
            requireOpen(stream);
            var pieces = new Pieces(size, source);
            response = pieces;
            if (call.isCancelled()) {
                pieces.drop();
            } else {
                client.later(0, pieces::resume);
            }
        });
    }

    @Override
    public void unsent(int change) {
        SimThread.yieldPoint();
        client.unsent(change);
    }

    /// Starts the call immediately; a simulated connection has no limit on concurrent responses.
    @Override
    public void whenRoom(ScheduledCall scheduledCall) {
        scheduledCall.begin();
    }

    /// Collects the chunks of one response and delivers them to the client as a single message.
    private final class Pieces implements ChunkConsumer {
        private final int size;
        private final Source source;
        private final ByteArrayOutputStream received = new ByteArrayOutputStream();

        /// The number of chunks that the client reads before it pauses; negative if it does not pause.
        private int chunksUntilPause = random.nextInt(SLOW_CLIENT_ONE_IN) == 0 ? random.nextInt(3) : -1;

        private boolean over;

        Pieces(int size, Source source) {
            this.size = size;
            this.source = source;
        }

        void resume() {
            if (over) {
                return;
            }
            if (chunksUntilPause-- == 0) {
                client.later(random.nextLong(MAX_PAUSE), this::resume);
            } else {
                source.next(1 + random.nextInt(chunksUntilPause < 0 ? MAX_CHUNK_BYTES : SMALL_CHUNK_BYTES), this);
            }
        }

        @Override
        public void piece(byte[] piece, int length, boolean last) {
            onLoop(() -> {
                if (!over) {
                    add(piece, length, last);
                }
            });
        }

        private void add(byte[] piece, int length, boolean last) {
            received.write(piece, 0, length);
            require(
                    length > 0 && received.size() <= size && last == (received.size() == size),
                    "a message length is not as declared");
            if (last) {
                over = true;
                client.sent(received.toByteArray());
                source.sent();
            } else {
                resume();
            }
        }

        @Override
        public void none() {
            onLoop(() -> {
                if (!over) {
                    client.closed(CUT_OFF, new Metadata());
                    call.cancelled();
                }
            });
        }

        void drop() {
            if (!over) {
                over = true;
                source.dropped();
            }
        }
    }
}
