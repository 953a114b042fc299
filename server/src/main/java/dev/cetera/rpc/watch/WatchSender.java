package dev.cetera.rpc.watch;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.metrics.Counter;
import dev.cetera.metrics.WatchSendMetrics;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.PartialMessageSink;
import dev.cetera.rpc.interceptor.MetricsInterceptor;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Sends a watch call's messages to its client. Confined to the thread that drives the dispatcher.
sealed interface WatchSender {
    /// The size of a protobuf message is an `int`. This leaves some of it for the fields before the events.
    long MAX_EVENT_BYTES = Integer.MAX_VALUE - 1024;

    /// Returns whether another message may be sent. After it returns false, the call is notified when capacity is
    /// available.
    boolean isReady();

    /// Sends a message or a part, at the latest with the next [#flush] at which the client is ready.
    void send(WatchMessage message);

    /// Sends a small message that [WatchMemory] must count at once, because only that limits how many follow it.
    void sendCounted(WatchMessage message);

    void flush();

    /// Returns the bytes of all messages so far, with their overhead.
    long sentBytes();

    /// Returns the part of [#sentBytes] that waits for the client.
    long unreadBytes();

    /// See [dev.cetera.watch.WatchSink#maxEventBytes].
    default long maxEventBytes() {
        return MAX_EVENT_BYTES;
    }

    /// Discards the queued messages when either side ends the call.
    void discardQueued();

    /// Returns whether messages wait for a client that has [stalled][dev.cetera.memory.StallClock].
    boolean isStalled();

    /// See [ChunkedResponseSink#setTransferring].
    default void setTransferring(boolean transferring) {}

    /// Ends the call of a client that does not read, with an error after which it resumes its watches.
    void abort();

    /// Closes the call after all messages that have been sent.
    void close(Status status);

    /// Returns the most efficient sender that the call supports.
    ///
    /// @param maxUnsentBytes the number of unsent bytes at which the sender stops being ready
    /// @param onReady run when the sender becomes ready again
    /// @param inFlightBytes the unsent bytes of all clients, which the sender updates
    static WatchSender of(
            ServerCall<?, WatchMessage> call,
            int maxUnsentBytes,
            Runnable onReady,
            AtomicLong inFlightBytes,
            WatchMemory memory) {
        if (ChunkedResponseSink.of(call) instanceof DirectConnection directConnection
                && directConnection.startingStreamId() != 0) {
            return new Batched(
                    call,
                    directConnection,
                    maxUnsentBytes,
                    MetricsInterceptor.sentCounter(call),
                    onReady,
                    inFlightBytes,
                    memory);
        }
        call.setOnReadyThreshold(maxUnsentBytes);
        return new Unbatched(call, maxUnsentBytes, onReady, inFlightBytes, memory);
    }

    /// Sends messages one at a time: to an in-process caller, which requests each after handling the previous one,
    /// or through grpc-java if there is no direct connection. Pending messages are queued here, where they are
    /// accounted for and share their events with other recipients. The call's listener flushes when the client is
    /// ready for more.
    final class Unbatched implements WatchSender {
        /// The overhead counted for each queued message.
        private static final long MESSAGE_OVERHEAD_BYTES = 128;

        private final ServerCall<?, WatchMessage> call;
        private final int maxUnsentBytes;
        private final AtomicLong inFlightBytes;
        private final Runnable onReady;
        private final WatchMemory memory;
        private final UnsentAccount account;
        private final SendPermit permit;

        /// Non-empty only while the call is not ready, or waits for the permit.
        private final Queue<WatchMessage> queue = new ArrayDeque<>();

        /// Null if the caller needs whole messages.
        private final @Nullable PartialMessageSink partSink;
        /// The parts so far of a message for such a caller.
        private final List<WatchMessage> pendingParts = new ArrayList<>();

        /// The small messages of the queue that [WatchMemory] counts. The others mostly share their events.
        private final Queue<WatchMessage> countedMessages = new ArrayDeque<>(0);

        private long sentBytes;
        private long unsentBytes;

        /// Whether the first message of the queue has requested the permit.
        private boolean usesPermit;
        /// Set when the limit is reached, and cleared only when the queue is empty. Watchers that fall behind
        /// need a history page, which costs the same however few of its messages can be sent.
        private boolean full;

        private Unbatched(
                ServerCall<?, WatchMessage> call,
                int maxUnsentBytes,
                Runnable onReady,
                AtomicLong inFlightBytes,
                WatchMemory memory) {
            this.onReady = onReady;
            this.memory = memory;
            this.account = ChunkedResponseSink.account(call.getAttributes());
            this.permit = new SendPermit(account, SendPermit.Kind.MESSAGE);
            this.call = call;
            this.partSink = ChunkedResponseSink.of(call) instanceof PartialMessageSink sink ? sink : null;
            this.maxUnsentBytes = maxUnsentBytes;
            this.inFlightBytes = inFlightBytes;
        }

        @Override
        public boolean isReady() {
            return !full;
        }

        @Override
        public long maxEventBytes() {
            return partSink != null
                    ? MAX_EVENT_BYTES
                    : Math.min(MAX_EVENT_BYTES, HeapPlan.CURRENT.bytes(Budget.REVISION_EVENTS));
        }

        @Override
        public void send(WatchMessage message) {
            if (partSink != null || message.isWhole()) {
                enqueue(message);
                return;
            }
            pendingParts.add(message);
            if (message.isLast()) {
                enqueue(WatchMessage.join(pendingParts));
                pendingParts.clear();
            }
        }

        @Override
        public void sendCounted(WatchMessage message) {
            if (message.isWhole()) {
                countedMessages.add(message);
                memory.addSmallBytes(message.size());
            }
            send(message);
        }

        @Override
        public long sentBytes() {
            return sentBytes;
        }

        @Override
        public long unreadBytes() {
            return unsentBytes;
        }

        private void enqueue(WatchMessage message) {
            queue.add(message);
            sentBytes += MESSAGE_OVERHEAD_BYTES + message.size();
            if (isLarge(message)) {
                memory.retain(
                        message.response().events(), message.response().events().size());
            }
            countIfLarge(message, 1);
            adjustUnsentBytes(MESSAGE_OVERHEAD_BYTES + message.size());
            full |= unsentBytes >= maxUnsentBytes;
            flush();
        }

        private static boolean isLarge(WatchMessage message) {
            return message.size() > UnsentBudget.SMALL_BYTES;
        }

        private void countIfLarge(WatchMessage message, int delta) {
            long eventBytes = message.response().events().size();
            if (WatchThrottle.isLarge(eventBytes)) {
                memory.addLargeResponses(delta, delta * eventBytes);
            }
        }

        private void dequeue() {
            var message = queue.remove();
            countIfLarge(message, -1);
            adjustUnsentBytes(-MESSAGE_OVERHEAD_BYTES - message.size());
            if (isLarge(message)) {
                memory.release(
                        message.response().events(), message.response().events().size());
            }
            if (message.equals(countedMessages.peek())) {
                memory.addSmallBytes(-countedMessages.remove().size());
            }
            if (usesPermit) {
                usesPermit = false;
                permit.release();
            }
        }

        private void adjustUnsentBytes(long deltaBytes) {
            unsentBytes += deltaBytes;
            inFlightBytes.addAndGet(deltaBytes);
        }

        @Override
        public void flush() {
            while (!queue.isEmpty() && call.isReady()) {
                var next = queue.element();
                usesPermit |= isLarge(next) || account.hasBacklog();
                if (usesPermit && !permit.acquire((long) InProcessChannel.EXPANSION_FACTOR * next.size(), onReady)) {
                    break;
                }
                if (partSink == null || next.isLast()) {
                    call.sendMessage(next);
                } else {
                    partSink.sendPart(next.toByteArray());
                }
                dequeue();
            }
            full &= !queue.isEmpty();
        }

        @Override
        public void discardQueued() {
            while (!queue.isEmpty()) {
                dequeue();
            }
            pendingParts.clear();
            permit.close();
        }

        @Override
        public boolean isStalled() {
            return !queue.isEmpty() && account.isStalled();
        }

        @Override
        public void abort() {
            close(Status.INTERNAL.withDescription("the client did not read the stream in time"));
        }

        @Override
        public void close(Status status) {
            call.close(status, new Metadata());
        }
    }

    /// Sends all of a client's messages from one dispatcher turn as a batch, because an event on a key with many
    /// watchers produces many messages.
    final class Batched implements WatchSender {
        /// The overhead counted for each batch. A batch costs a few hundred bytes, and a client that does not
        /// read could otherwise have thousands of small ones in flight.
        private static final int BATCH_OVERHEAD_BYTES = 512;

        private final ServerCall<?, WatchMessage> call;
        private final DirectConnection directConnection;
        private final int streamId;
        private final int maxUnsentBytes;
        private final Counter sentCounter;
        private final Runnable onReady;
        private final AtomicLong inFlightBytes;
        /// The bytes that are batched or in flight. Increased by the dispatcher thread and decreased on the event loop.
        private final AtomicInteger unsentBytes = new AtomicInteger();

        private final WatchMemory memory;
        private final MessageFramer batch = new MessageFramer();
        private final @Nullable WatchSendMetrics metrics;
        /// Times the current batch; null while that is empty.
        private WatchSendMetrics.@Nullable Batch timing;

        /// The number of large responses in the current batch, and the size of their events.
        private int largeCount;

        private long largeBytes;
        private long sentBytes;

        private Batched(
                ServerCall<?, WatchMessage> call,
                DirectConnection directConnection,
                int maxUnsentBytes,
                Counter sentCounter,
                Runnable onReady,
                AtomicLong inFlightBytes,
                WatchMemory memory) {
            this.memory = memory;
            this.call = call;
            this.directConnection = directConnection;
            this.streamId = directConnection.startingStreamId();
            this.maxUnsentBytes = maxUnsentBytes;
            this.sentCounter = sentCounter;
            this.metrics = MetricsInterceptor.watchSends(call);
            this.onReady = onReady;
            this.inFlightBytes = inFlightBytes;
        }

        @Override
        public boolean isReady() {
            return unsentBytes.get() < maxUnsentBytes;
        }

        @Override
        public void send(WatchMessage message) {
            int sizeBefore = batch.size();
            try {
                batch.add(message);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write to an in-memory buffer", e);
            }
            int addedBytes = batch.size() - sizeBefore + (sizeBefore == 0 ? BATCH_OVERHEAD_BYTES : 0);
            sentBytes += addedBytes;
            unsentBytes.addAndGet(addedBytes);
            long eventBytes = message.response().events().size();
            if (WatchThrottle.isLarge(eventBytes)) {
                memory.addLargeResponses(1, eventBytes);
                largeCount++;
                largeBytes += eventBytes;
            }
            if (message.isFirst()) {
                sentCounter.increment();
            }
            if (metrics != null) {
                if (timing == null) {
                    timing = metrics.newBatch();
                }
                var response = message.response();
                timing.add(response.events().count(), response.created() || response.canceled());
            }
            // A long turn must not build one huge batch, and a part must end its batch.
            if (batch.size() >= maxUnsentBytes / 2 || !message.isWhole()) {
                flush();
            }
        }

        @Override
        public void sendCounted(WatchMessage message) {
            send(message);
            flush();
        }

        @Override
        public long sentBytes() {
            return sentBytes;
        }

        @Override
        public long unreadBytes() {
            return unsentBytes.get();
        }

        @Override
        public void flush() {
            int length = batch.size();
            if (length > 0) {
                inFlightBytes.addAndGet(BATCH_OVERHEAD_BYTES + length);
                var frames = memory.onSending(batch.take());
                var batchTiming = timing;
                int batchLargeCount = largeCount;
                long batchLargeBytes = largeBytes;
                timing = null;
                largeCount = 0;
                largeBytes = 0;
                directConnection.sendFrames(streamId, frames, () -> {
                    if (batchTiming != null) {
                        batchTiming.recordWritten();
                    }
                    memory.onSent(frames);
                    if (batchLargeCount > 0) {
                        memory.addLargeResponses(-batchLargeCount, -batchLargeBytes);
                    }
                    onWritten(length);
                });
            }
        }

        @Override
        public boolean isStalled() {
            return unsentBytes.get() > 0 && directConnection.isStalled(streamId);
        }

        @Override
        public void setTransferring(boolean transferring) {
            directConnection.setTransferring(streamId, transferring);
        }

        @Override
        public void abort() {
            directConnection.abort(streamId);
        }

        /// Does nothing, because no message stays here for longer than a turn.
        @Override
        public void discardQueued() {}

        private void onWritten(int length) {
            int releasedBytes = BATCH_OVERHEAD_BYTES + length;
            inFlightBytes.addAndGet(-releasedBytes);
            int remainingBytes = unsentBytes.addAndGet(-releasedBytes);
            if (remainingBytes < maxUnsentBytes && remainingBytes + releasedBytes >= maxUnsentBytes) {
                onReady.run();
            }
        }

        @Override
        public void close(Status status) {
            flush();
            directConnection.runAfterWrites(streamId, () -> call.close(status, new Metadata()));
        }
    }
}
