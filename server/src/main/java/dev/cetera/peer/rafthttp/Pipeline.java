package dev.cetera.peer.rafthttp;

import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/// Sends each raft message in its own POST request, while no stream is attached. A failed request is not retried.
///
/// [#offer] and [#wake] are thread-safe; the rest is confined to the event loop.
final class Pipeline {
    static final String CHANNEL_NAME = "pipeline";

    private static final int IN_FLIGHT = 4;
    private static final int QUEUE = 64;

    /// The request timeout, as a multiple of the idle timeout. It is longer because a member without a leader
    /// delays its response to a forwarded proposal.
    private static final int RESPONSE_TIMEOUT_FACTOR = 2;

    private final long peer;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final Queue<Message> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queued = new AtomicInteger();

    // Confined to the event loop
    private final PeerHttpClient http;
    private int inFlight;

    Pipeline(long peer, PeerStatus status, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peer = peer;
        this.status = status;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
        this.http = peerContext.newHttpClient(loop);
        peerContext.log().info("started HTTP pipelining with peer " + Long.toHexString(peer));
    }

    /// Queues a message, and returns false if the queue is full. Nothing is sent until [#wake].
    boolean offer(Message message) {
        if (queued.incrementAndGet() > QUEUE) {
            queued.decrementAndGet();
            return false;
        }
        queue.add(message);
        return true;
    }

    void wake() {
        if (queued.get() > 0) {
            loop.execute(this::pump);
        }
    }

    private void pump() {
        while (inFlight < IN_FLIGHT) {
            var message = queue.poll();
            if (message == null) {
                return;
            }
            queued.decrementAndGet();
            post(message);
        }
    }

    private void post(Message message) {
        var url = picker.pick();
        if (url == null) {
            failed("no usable peer URL");
            return;
        }
        byte[] body = MessageCodec.encode(message);
        long timeout = RESPONSE_TIMEOUT_FACTOR * peerContext.options().silenceNanos();
        long startNanos = peerContext.time().nanos();
        inFlight++;
        http.sendOnce(url, peerContext.requests().post(url, Unpooled.wrappedBuffer(body)), timeout, outcome -> {
            inFlight--;
            var failure = switch (outcome) {
                case PeerHttpClient.Failure(String why) -> why;
                case PeerHttpClient.Response response ->
                    PostResponse.failure(response, url, RequestFactory.POST_PATH, peer, peerContext);
            };
            if (failure == null) {
                status.activate();
                peerContext.metrics().peers.sent(peer, body.length);
                if (message instanceof Message.Append) {
                    peerContext
                            .metrics()
                            .v2
                            .appends
                            .appendsSent(
                                    peer, 1, body.length, peerContext.time().nanos() - startNanos);
                }
            } else {
                picker.unreachable(url);
                failed(failure);
            }
            pump();
        });
    }

    private void failed(String why) {
        status.deactivate(CHANNEL_NAME, "write", why);
        peerContext.metrics().peers.sendFailed(peer);
        peerContext.inbound().unreachable(peer);
        if (why.equals(PostResponse.REMOVED)) {
            peerContext.inbound().removed();
        }
    }

    /// Drops the queued messages and closes the connections. Must be called on the event loop.
    void close() {
        queue.clear();
        queued.set(QUEUE); // makes every later offer fail
        http.close();
        peerContext.log().info("stopped HTTP pipelining with peer " + Long.toHexString(peer));
    }
}
