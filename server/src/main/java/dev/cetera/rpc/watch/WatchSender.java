package dev.cetera.rpc.watch;

import dev.cetera.metrics.Counter;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.interceptor.MetricsInterceptor;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Sends a watch call's messages to its client. Confined to the thread that drives the dispatcher.
sealed interface WatchSender {
    /// Whether there is room. When it says no, the call is told as soon as there is some.
    boolean isReady();

    /// Sends a message, with the next [#flush] at the latest if the client takes it then.
    void send(WatchMessage message);

    void flush();

    /// The call ends, from whichever side: what waits here for its client is let go.
    void drop();

    /// Called at each tick while unread events exceed their budget. Resets the stream if its client has not taken a
    /// response for ten such ticks.
    default void evictIfStalled() {}

    /// Ends the call behind all that has left here.
    void close(Status status);

    /// The best way that a call has.
    ///
    /// @param room     for bytes that the client has not taken yet; when they are as many, there is none
    /// @param ready    told when there is room again
    /// @param onTheWay what all clients together have not taken yet, in bytes; counted here
    static WatchSender of(
            ServerCall<?, WatchMessage> call, int room, Runnable ready, AtomicLong onTheWay, WatchMemory memory) {
        if (ChunkedResponseSink.of(call) instanceof DirectConnection directConnection
                && directConnection.beginning() != 0) {
            return new Batched(call, directConnection, room, MetricsInterceptor.sent(call), ready, onTheWay, memory);
        }
        call.setOnReadyThreshold(room);
        return new Unbatched(call, room, onTheWay);
    }

    /// Sends messages one at a time: to an in-process caller, which requests each after handling the previous one,
    /// or through grpc-java if there is no direct connection. Pending messages are queued here, where they are
    /// accounted for and share their events with other recipients. The call's listener flushes when the client is
    /// ready for more.
    final class Unbatched implements WatchSender {
        /// Counted for each message beside its bytes.
        private static final long MESSAGE_BYTES = 128;

        private final ServerCall<?, WatchMessage> call;
        private final int room;
        private final AtomicLong onTheWay;
        /// Unless it is empty, the call is not ready.
        private final Queue<WatchMessage> waiting = new ArrayDeque<>();

        private long unsent;
        /// From when there is no room until nothing waits. Watches that fall behind meanwhile need a page, which is
        /// made for all of them, however few messages are taken of it.
        private boolean full;

        private Unbatched(ServerCall<?, WatchMessage> call, int room, AtomicLong onTheWay) {
            this.call = call;
            this.room = room;
            this.onTheWay = onTheWay;
        }

        @Override
        public boolean isReady() {
            return !full;
        }

        @Override
        public void send(WatchMessage message) {
            waiting.add(message);
            count(MESSAGE_BYTES + message.size());
            full |= unsent >= room;
            flush();
        }

        private void count(long change) {
            unsent += change;
            onTheWay.addAndGet(change);
        }

        @Override
        public void flush() {
            while (!waiting.isEmpty() && call.isReady()) {
                var next = waiting.remove();
                count(-MESSAGE_BYTES - next.size());
                call.sendMessage(next);
            }
            full &= !waiting.isEmpty();
        }

        @Override
        public void drop() {
            waiting.clear();
            count(-unsent);
        }

        @Override
        public void close(Status status) {
            call.close(status, new Metadata());
        }
    }

    /// Sends all of a client's messages from one dispatcher turn as a batch, because an event on a key with many
    /// watchers produces many messages.
    final class Batched implements WatchSender {
        /// Counted for each pass beside its messages: what carries them costs some hundred bytes, and a client that
        /// doesn't read could have small answers on their way by the thousand.
        private static final int PASS_BYTES = 512;

        private static final int MAX_STALLED_TICKS = 10;

        private final ServerCall<?, WatchMessage> call;
        private final DirectConnection directConnection;
        private final int stream;
        private final int room;
        private final Counter sent;
        private final Runnable ready;
        private final AtomicLong onTheWay;
        /// Gathered, or on its way to the client. Grows here, falls on the event loop.
        private final AtomicInteger unsent = new AtomicInteger();

        private final WatchMemory memory;
        private final AtomicInteger stalledTicks = new AtomicInteger();
        private final MessageFramer gathered = new MessageFramer();

        private Batched(
                ServerCall<?, WatchMessage> call,
                DirectConnection directConnection,
                int room,
                Counter sent,
                Runnable ready,
                AtomicLong onTheWay,
                WatchMemory memory) {
            this.memory = memory;
            this.call = call;
            this.directConnection = directConnection;
            this.stream = directConnection.beginning();
            this.room = room;
            this.sent = sent;
            this.ready = ready;
            this.onTheWay = onTheWay;
        }

        @Override
        public boolean isReady() {
            return unsent.get() < room;
        }

        @Override
        public void send(WatchMessage message) {
            int before = gathered.size();
            try {
                gathered.add(message);
            } catch (IOException impossible) {
                throw new UncheckedIOException("cannot write to an in-memory buffer", impossible);
            }
            int more = gathered.size() - before;
            unsent.addAndGet(before == 0 ? PASS_BYTES + more : more);
            sent.increment();
            if (gathered.size() >= room / 2) {
                flush(); // so that a long turn doesn't gather all that it has
            }
        }

        @Override
        public void flush() {
            int length = gathered.size();
            if (length > 0) {
                onTheWay.addAndGet(PASS_BYTES + length);
                var frames = gathered.take();
                memory.sending(frames);
                directConnection.pass(stream, frames, () -> {
                    memory.sent(frames);
                    stalledTicks.set(0);
                    gone(length);
                });
            }
        }

        @Override
        public void evictIfStalled() {
            if (unsent.get() > 0 && stalledTicks.incrementAndGet() == MAX_STALLED_TICKS) {
                memory.evicted();
                directConnection.abort(stream);
            }
        }

        /// Nothing waits here for longer than a turn.
        @Override
        public void drop() {}

        private void gone(int length) {
            int held = PASS_BYTES + length;
            onTheWay.addAndGet(-held);
            int left = unsent.addAndGet(-held);
            if (left < room && left + held >= room) {
                ready.run();
            }
        }

        @Override
        public void close(Status status) {
            flush();
            directConnection.after(() -> call.close(status, new Metadata()));
        }
    }
}
