package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.raft.Message;
import org.jspecify.annotations.Nullable;

/// Writes messages to the most recent [OutgoingStream] that a peer has requested, if there is one. Thread-safe: the
/// stream is replaced under the lock and read without it.
final class StreamWriter {
    private final long peerId;
    private final StreamType type;
    private final PeerStatus status;
    private final PeerContext peerContext;
    private volatile @Nullable OutgoingStream attachedStream;

    @GuardedBy("this")
    private boolean closed;

    /// The result of offering a message to the stream.
    enum OfferResult {
        QUEUED,
        FULL,
        /// No stream that accepts the message is attached.
        DETACHED
    }

    StreamWriter(long peerId, StreamType type, PeerStatus status, PeerContext peerContext) {
        this.peerId = peerId;
        this.type = type;
        this.status = status;
        this.peerContext = peerContext;
        peerContext.log().info("started streaming with peer " + idText() + " (writer)");
    }

    /// Attaches a stream whose request was accepted; called on its connection's event loop. Closes the previous
    /// stream, whose reader is replacing it, has abandoned it, or is another process with the same member ID.
    void attach(OutgoingStream stream) {
        OutgoingStream previous;
        synchronized (this) {
            if (closed) {
                stream.close();
                return;
            }
            previous = attachedStream;
            attachedStream = stream;
            status.supportsFailover = stream.supportsFailover;
        }
        status.activate();
        if (previous != null) {
            reportLostMessages(previous);
            moveQueued(previous);
            previous.close();
            peerContext
                    .log()
                    .logMerged("closed an existing TCP streaming connection with peer " + idText() + " (" + type.logName
                            + " writer)");
        }
        peerContext
                .log()
                .logMerged(
                        LogLevel.INFO,
                        "established a TCP streaming connection with peer " + idText() + " (" + type.logName
                                + " writer)",
                        LogEvent.of("established TCP streaming connection with remote peer")
                                .with("stream-writer-type", type.logName)
                                .withId(
                                        "local-member-id",
                                        peerContext.raftReceiver().memberId())
                                .with("remote-peer-id", idText()));
        stream.start(new OutgoingStream.Sink() {
            @Override
            public void written(long bytes) {
                peerContext.metrics().peers.sent(peerId, bytes);
            }

            @Override
            public void appendsWritten(int count, long bytes, long nanos) {
                peerContext.metrics().v2.appends.appendsSent(peerId, count, bytes, nanos);
            }

            @Override
            public void connectionLost(String reason) {
                detach(stream, reason);
            }
        });
    }

    long queuedBytes() {
        var stream = attachedStream;
        return stream == null ? 0 : stream.queuedBytes();
    }

    boolean isAttached() {
        return attachedStream != null;
    }

    private void detach(OutgoingStream stream, String reason) {
        synchronized (this) {
            if (attachedStream != stream) {
                return;
            }
            attachedStream = null;
        }
        status.deactivate(type.logName, "write", reason);
        peerContext
                .log()
                .logMerged(
                        "lost the TCP streaming connection with peer " + idText() + " (" + type.logName + " writer)");
        reportLostMessages(stream);
    }

    /// Reports the peer as unreachable if the stream still has queued messages, which are lost or overtaken.
    private void reportLostMessages(OutgoingStream stream) {
        if (stream.hasQueued()) {
            peerContext.raftReceiver().unreachable(peerId);
        }
    }

    /// Queues a message on the attached stream. Nothing is written until [#wake].
    OfferResult offer(Message message) {
        var stream = attachedStream;
        if (stream == null || (message.isExtension() && !stream.supportsFailover)) {
            return OfferResult.DETACHED;
        }
        if (!stream.offer(message)) {
            return OfferResult.FULL;
        }
        if (attachedStream != stream) {
            moveQueued(stream); // it was replaced in the meantime
        }
        return OfferResult.QUEUED;
    }

    /// Moves the messages of a replaced stream to the attached one, as far as that accepts them. Raft would send
    /// most of them again, but not a forwarded proposal.
    private void moveQueued(OutgoingStream replaced) {
        for (var message = replaced.poll(); message != null; message = replaced.poll()) {
            var _ = offer(message);
        }
    }

    void wake() {
        var stream = attachedStream;
        if (stream != null) {
            stream.wake();
        }
    }

    void close() {
        @Nullable OutgoingStream lastStream;
        synchronized (this) {
            closed = true;
            lastStream = attachedStream;
            attachedStream = null;
        }
        if (lastStream != null) {
            lastStream.close();
            peerContext
                    .log()
                    .info("closed the TCP streaming connection with peer " + idText() + " (" + type.logName
                            + " writer)");
        }
        peerContext.log().info("stopped streaming with peer " + idText() + " (writer)");
    }

    private String idText() {
        return Long.toHexString(peerId);
    }
}
