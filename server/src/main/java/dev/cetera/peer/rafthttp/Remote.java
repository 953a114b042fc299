package dev.cetera.peer.rafthttp;

import dev.cetera.cluster.Member;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.raft.Message;
import io.netty.channel.EventLoop;
import java.util.List;

/// A sender that is not in this member's view of the membership, because one of the two lags behind. Messages to it go
/// through a [Pipeline] only. Thread-safe.
final class Remote {
    private final long id;
    private final List<PeerUrl> urls;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final PeerStatus status;
    private final Pipeline pipeline;

    Remote(long id, List<PeerUrl> urls, PeerContext peerContext, EventLoop loop) {
        this.id = id;
        this.urls = List.copyOf(urls);
        this.peerContext = peerContext;
        this.loop = loop;
        status = new PeerStatus(
                id,
                peerContext.time(),
                peerContext.log(),
                () -> peerContext.metrics().cluster.recordDisconnect(id),
                () -> false);
        pipeline = new Pipeline(id, status, new UrlPicker(urls), peerContext, loop);
    }

    List<PeerUrl> urls() {
        return urls;
    }

    Member member() {
        return Member.of(id, urls.stream().map(PeerUrl::toString).toList(), "");
    }

    /// Queues a message or drops it. Nothing is written until [#wake].
    void send(Message message) {
        if (!pipeline.offer(message)) {
            peerContext.metrics().peers.sendFailed(id);
            if (status.isActive()) {
                peerContext
                        .log()
                        .logMerged("dropped internal raft message to " + Long.toHexString(id)
                                + " since sending buffer is full (bad/overloaded network)");
            }
        }
    }

    void wake() {
        pipeline.wake();
    }

    void close() {
        loop.execute(pipeline::close);
    }
}
