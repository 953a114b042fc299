package dev.cetera.peer.rafthttp;

import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.raft.Message;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.OptionalLong;

/// Another member and all channels to it. Thread-safe: the sending thread selects the channel for a message, and
/// everything after that is confined to event loops.
final class Peer {
    private final long id;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final StreamWriter appends;
    private final StreamWriter messages;
    private final StreamReader appendReader;
    private final StreamReader messageReader;
    private final Pipeline pipeline;
    private final SnapshotSender snapshots;
    private final List<Prober> probers;

    /// Creates a peer and starts its stream readers and probers.
    ///
    /// @param loop the event loop of all outgoing connections to the peer
    Peer(long id, List<PeerUrl> urls, PeerContext peerContext, EventLoop loop) {
        this.id = id;
        this.peerContext = peerContext;
        this.loop = loop;
        peerContext.log().info("starting peer " + idText() + "...");
        status = new PeerStatus(
                id,
                peerContext.time(),
                peerContext.log(),
                () -> peerContext.metrics().cluster.disconnected(id));
        picker = new UrlPicker(urls);
        pipeline = new Pipeline(id, status, picker, peerContext, loop);
        appends = new StreamWriter(id, StreamType.APPEND, status, peerContext);
        messages = new StreamWriter(id, StreamType.MESSAGE, status, peerContext);
        appendReader = new StreamReader(id, StreamType.APPEND, status, picker, peerContext, loop);
        messageReader = new StreamReader(id, StreamType.MESSAGE, status, picker, peerContext, loop);
        snapshots = new SnapshotSender(id, status, picker, peerContext, loop);
        probers = List.of(
                new Prober(id, "ROUND_TRIPPER_SNAPSHOT", picker, peerContext, loop),
                new Prober(id, "ROUND_TRIPPER_RAFT_MESSAGE", picker, peerContext, loop));
        loop.execute(() -> {
            appendReader.start();
            messageReader.start();
            probers.forEach(Prober::start);
        });
        peerContext.log().info("started peer " + idText());
    }

    /// Queues a message on one channel, or drops it. Nothing is written until [#wake].
    void send(Message message) {
        var channel = StreamType.APPEND.buffer;
        var offerResult =
                message instanceof Message.Append ? appends.offer(message) : StreamWriter.OfferResult.DETACHED;
        if (offerResult == StreamWriter.OfferResult.DETACHED) {
            channel = StreamType.MESSAGE.buffer;
            offerResult = messages.offer(message);
        }
        if (offerResult == StreamWriter.OfferResult.DETACHED) {
            channel = Pipeline.CHANNEL_NAME;
            offerResult = pipeline.offer(message) ? StreamWriter.OfferResult.TAKEN : StreamWriter.OfferResult.FULL;
        }
        if (offerResult == StreamWriter.OfferResult.FULL) {
            dropped(channel);
        }
    }

    private void dropped(String channel) {
        peerContext.inbound().unreachable(id);
        peerContext.metrics().peers.sendFailed(id);
        if (status.isActive()) {
            peerContext
                    .log()
                    .merged("dropped internal raft message to " + idText() + " since " + channel
                            + "'s sending buffer is full (bad/overloaded network)");
        }
    }

    /// Starts writing the queued messages.
    void wake() {
        appends.wake();
        messages.wake();
        pipeline.wake();
    }

    void sendSnapshot(OutgoingSnapshot snapshot) {
        snapshots.send(snapshot);
    }

    /// Attaches a stream that the peer has requested. Called on that connection's event loop.
    void attach(StreamType kind, OutgoingStream stream) {
        (kind == StreamType.APPEND ? appends : messages).attach(stream);
    }

    List<PeerUrl> urls() {
        return picker.urls();
    }

    void update(List<PeerUrl> urls) {
        picker.update(urls);
        loop.execute(() -> probers.forEach(prober -> prober.update(picker)));
    }

    /// Returns whether the peer is currently reading the given stream.
    boolean serves(StreamType kind) {
        return (kind == StreamType.APPEND ? appends : messages).isAttached();
    }

    /// Returns whether this member is reading the stream that carries the peer's heartbeats.
    boolean isReceiving() {
        return messageReader.isEstablished();
    }

    OptionalLong activeSince() {
        return status.activeSince();
    }

    void close() {
        peerContext.log().info("stopping peer " + idText() + "...");
        appends.close();
        messages.close();
        snapshots.close();
        loop.execute(() -> {
            pipeline.close();
            appendReader.close();
            messageReader.close();
            probers.forEach(Prober::close);
            peerContext.log().info("stopped peer " + idText());
        });
    }

    private String idText() {
        return Long.toHexString(id);
    }
}
