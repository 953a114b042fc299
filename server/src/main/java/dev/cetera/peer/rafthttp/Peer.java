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
    private final StreamWriter appendWriter;
    private final StreamWriter messageWriter;
    private final StreamReader appendReader;
    private final StreamReader messageReader;
    private final Pipeline pipeline;
    private final SnapshotSender snapshotSender;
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
                () -> peerContext.metrics().cluster.recordDisconnect(id),
                this::hasAllStreams);
        picker = new UrlPicker(urls);
        pipeline = new Pipeline(id, status, picker, peerContext, loop);
        appendWriter = new StreamWriter(id, StreamType.APPEND, status, peerContext);
        messageWriter = new StreamWriter(id, StreamType.MESSAGE, status, peerContext);
        appendReader =
                new StreamReader(id, StreamType.APPEND, status, picker, peerContext, loop, this::onRedialRefused);
        messageReader =
                new StreamReader(id, StreamType.MESSAGE, status, picker, peerContext, loop, this::onRedialRefused);
        snapshotSender = new SnapshotSender(id, status, picker, peerContext, loop);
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
        if (message instanceof Message.Health) {
            // The next report replaces a lost one. A peer that cannot dial this member requests no stream.
            if (messageWriter.offer(message) == StreamWriter.OfferResult.DETACHED && messageReader.carriesReports()) {
                var _ = pipeline.offer(message);
            }
            return;
        }
        var channel = StreamType.APPEND.bufferName;
        var offerResult =
                message instanceof Message.Append ? appendWriter.offer(message) : StreamWriter.OfferResult.DETACHED;
        if (offerResult == StreamWriter.OfferResult.DETACHED) {
            channel = StreamType.MESSAGE.bufferName;
            offerResult = messageWriter.offer(message);
        }
        if (offerResult == StreamWriter.OfferResult.DETACHED) {
            channel = Pipeline.CHANNEL_NAME;
            offerResult = pipeline.offer(message) ? StreamWriter.OfferResult.QUEUED : StreamWriter.OfferResult.FULL;
        }
        if (offerResult == StreamWriter.OfferResult.FULL) {
            reportDropped(channel);
        }
    }

    private void onRedialRefused() {
        if (!appendReader.isEstablished() && !messageReader.isEstablished()) {
            peerContext.raftReceiver().disconnected(id);
        }
    }

    boolean hasAllStreams() {
        return appendWriter.isAttached()
                && messageWriter.isAttached()
                && appendReader.isEstablished()
                && messageReader.isEstablished();
    }

    boolean supportsFailover() {
        return status.supportsFailover || messageReader.carriesReports();
    }

    private void reportDropped(String channel) {
        peerContext.raftReceiver().unreachable(id);
        peerContext.metrics().peers.sendFailed(id);
        if (status.isActive()) {
            peerContext
                    .log()
                    .logMerged("dropped internal raft message to " + idText() + " since " + channel
                            + "'s sending buffer is full (bad/overloaded network)");
        }
    }

    /// Starts writing the queued messages.
    void wake() {
        appendWriter.wake();
        messageWriter.wake();
        pipeline.wake();
    }

    void sendSnapshot(OutgoingSnapshot snapshot) {
        snapshotSender.send(snapshot);
    }

    /// Attaches a stream that the peer has requested. Called on that connection's event loop.
    void attach(StreamType type, OutgoingStream stream) {
        (type == StreamType.APPEND ? appendWriter : messageWriter).attach(stream);
    }

    List<PeerUrl> urls() {
        return picker.urls();
    }

    void update(List<PeerUrl> urls) {
        picker.update(urls);
        loop.execute(() -> probers.forEach(prober -> prober.update(picker)));
    }

    /// Returns whether the peer is currently reading the given stream.
    boolean isStreamAttached(StreamType type) {
        return (type == StreamType.APPEND ? appendWriter : messageWriter).isAttached();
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
        appendWriter.close();
        messageWriter.close();
        snapshotSender.close();
        loop.execute(() -> {
            pipeline.close();
            appendReader.close();
            messageReader.close();
            probers.forEach(Prober::close);
            peerContext.log().info("stopped peer " + idText());
        });
    }

    long queuedBytes() {
        return appendWriter.queuedBytes() + messageWriter.queuedBytes() + pipeline.pendingBytes();
    }

    private String idText() {
        return Long.toHexString(id);
    }
}
