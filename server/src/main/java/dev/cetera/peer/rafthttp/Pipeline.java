package dev.cetera.peer.rafthttp;

import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Sends each raft message in its own POST request, while no stream is attached. A failed request is not retried.
///
/// [#offer], [#pendingBytes] and [#wake] are thread-safe; the rest is confined to the event loop.
final class Pipeline {
    static final String CHANNEL_NAME = "pipeline";

    private static final int MAX_IN_FLIGHT = 4;
    private static final int QUEUE_CAPACITY = 64;

    /// The request timeout, as a multiple of the idle timeout. It is longer because a member without a leader
    /// delays its response to a forwarded proposal.
    private static final int RESPONSE_TIMEOUT_FACTOR = 2;

    private final long peerId;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final Queue<Message> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queuedCount = new AtomicInteger();

    /// The size of the messages that are queued or in flight.
    private final AtomicLong pendingBytes = new AtomicLong();

    // Confined to the event loop
    private final PeerHttpClient http;
    private int inFlight;

    Pipeline(long peerId, PeerStatus status, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peerId = peerId;
        this.status = status;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
        this.http = peerContext.newHttpClient(loop);
        peerContext.log().info("started HTTP pipelining with peer " + Long.toHexString(peerId));
    }

    /// Queues a message, and returns false if the queue is full. Nothing is sent until [#wake].
    boolean offer(Message message) {
        if (queuedCount.incrementAndGet() > QUEUE_CAPACITY) {
            queuedCount.decrementAndGet();
            return false;
        }
        long weight = OutgoingStream.weight(message);
        if (pendingBytes.getAndAdd(weight) >= peerContext.options().maxQueuedBytes()
                && (message instanceof Message.Append || message instanceof Message.Propose)) {
            queuedCount.decrementAndGet();
            pendingBytes.addAndGet(-weight);
            return false;
        }
        queue.add(message);
        return true;
    }

    long pendingBytes() {
        return pendingBytes.get();
    }

    void wake() {
        if (queuedCount.get() > 0) {
            loop.execute(this::sendQueued);
        }
    }

    private void sendQueued() {
        while (inFlight < MAX_IN_FLIGHT) {
            var message = queue.poll();
            if (message == null) {
                return;
            }
            queuedCount.decrementAndGet();
            post(message);
        }
    }

    private void post(Message message) {
        long weight = OutgoingStream.weight(message);
        var url = picker.pick();
        if (url == null) {
            pendingBytes.addAndGet(-weight);
            onSendFailure("no usable peer URL");
            return;
        }
        byte[] body = MessageCodec.encode(message);
        long timeout = RESPONSE_TIMEOUT_FACTOR * peerContext.options().idleTimeoutNanos();
        long startNanos = peerContext.time().nanos();
        inFlight++;
        var path = message.isExtension() ? RequestFactory.FENCED_PATH : RequestFactory.POST_PATH;
        var request = peerContext
                .requestFactory()
                .post(url, Unpooled.wrappedBuffer(body))
                .setUri(path);
        http.sendOnce(url, request, timeout, outcome -> {
            if (outcome instanceof PeerHttpClient.Response response && response.status() == 404) {
                status.supportsFailover = false;
            }
            inFlight--;
            pendingBytes.addAndGet(-weight);
            var failure = switch (outcome) {
                case PeerHttpClient.Failure(String reason) -> reason;
                case PeerHttpClient.Response response ->
                    PostResponse.failureReason(response, url, path, peerId, peerContext);
            };
            if (failure == null) {
                status.activate();
                peerContext.metrics().peers.sent(peerId, body.length);
                if (message instanceof Message.Append) {
                    peerContext
                            .metrics()
                            .v2
                            .appends
                            .appendsSent(
                                    peerId, 1, body.length, peerContext.time().nanos() - startNanos);
                }
            } else {
                picker.unreachable(url);
                onSendFailure(failure);
            }
            sendQueued();
        });
    }

    private void onSendFailure(String reason) {
        status.pipelineFailed(CHANNEL_NAME, reason);
        peerContext.metrics().peers.sendFailed(peerId);
        peerContext.raftReceiver().unreachable(peerId);
        if (reason.equals(PostResponse.MEMBER_REMOVED)) {
            peerContext.raftReceiver().removed(peerId);
        }
    }

    /// Drops the queued messages and closes the connections. Must be called on the event loop.
    void close() {
        queue.clear();
        queuedCount.set(QUEUE_CAPACITY); // makes every later offer fail
        http.close();
        peerContext.log().info("stopped HTTP pipelining with peer " + Long.toHexString(peerId));
    }
}
