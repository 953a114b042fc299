package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.raft.Message;
import org.jspecify.annotations.Nullable;

/// Writes messages to the most recent [OutgoingStream] that a peer has requested, if there is one. Thread-safe: the
/// stream is replaced under the lock and read without it.
final class StreamWriter {
    private final long peer;
    private final StreamType kind;
    private final PeerStatus status;
    private final PeerContext peerContext;
    private volatile @Nullable OutgoingStream attached;

    @GuardedBy("this")
    private boolean closed;

    /// The result of offering a message to the stream.
    enum OfferResult {
        TAKEN,
        FULL,
        /// No stream is attached.
        DETACHED
    }

    StreamWriter(long peer, StreamType kind, PeerStatus status, PeerContext peerContext) {
        this.peer = peer;
        this.kind = kind;
        this.status = status;
        this.peerContext = peerContext;
        peerContext.log().info("started streaming with peer " + idText() + " (writer)");
    }

    /// Attaches a stream whose request was accepted; called on its connection's event loop. Closes the previous
    /// stream, whose reader has abandoned it or is another process with the same member ID.
    void attach(OutgoingStream stream) {
        OutgoingStream before;
        synchronized (this) {
            if (closed) {
                stream.close();
                return;
            }
            before = attached;
            attached = stream;
        }
        status.activate();
        if (before != null) {
            reportLostMessages(before);
            before.close();
            peerContext
                    .log()
                    .merged("closed an existing TCP streaming connection with peer " + idText() + " (" + kind.shown
                            + " writer)");
        }
        peerContext
                .log()
                .merged(
                        LogLevel.INFO,
                        "established a TCP streaming connection with peer " + idText() + " (" + kind.shown + " writer)",
                        LogEvent.of("established TCP streaming connection with remote peer")
                                .with("stream-writer-type", kind.shown)
                                .withId("local-member-id", peerContext.inbound().memberId())
                                .with("remote-peer-id", idText()));
        stream.start(new OutgoingStream.Sink() {
            @Override
            public void written(long bytes) {
                peerContext.metrics().peers.sent(peer, bytes);
            }

            @Override
            public void appendsWritten(int count, long bytes, long nanos) {
                peerContext.metrics().v2.appends.appendsSent(peer, count, bytes, nanos);
            }

            @Override
            public void lost(String why) {
                detach(stream, why);
            }
        });
    }

    boolean isAttached() {
        return attached != null;
    }

    private void detach(OutgoingStream stream, String why) {
        synchronized (this) {
            if (attached != stream) {
                return;
            }
            attached = null;
        }
        status.deactivate(kind.shown, "write", why);
        peerContext
                .log()
                .merged("lost the TCP streaming connection with peer " + idText() + " (" + kind.shown + " writer)");
        reportLostMessages(stream);
    }

    /// Reports the peer as unreachable if the stream still has queued messages, which are lost.
    private void reportLostMessages(OutgoingStream stream) {
        if (stream.hasQueued()) {
            peerContext.inbound().unreachable(peer);
        }
    }

    /// Queues a message on the attached stream. Nothing is written until [#wake].
    OfferResult offer(Message message) {
        var stream = attached;
        if (stream == null) {
            return OfferResult.DETACHED;
        }
        return stream.offer(message) ? OfferResult.TAKEN : OfferResult.FULL;
    }

    void wake() {
        var stream = attached;
        if (stream != null) {
            stream.wake();
        }
    }

    void close() {
        @Nullable OutgoingStream last;
        synchronized (this) {
            closed = true;
            last = attached;
            attached = null;
        }
        if (last != null) {
            last.close();
            peerContext
                    .log()
                    .info("closed the TCP streaming connection with peer " + idText() + " (" + kind.shown + " writer)");
        }
        peerContext.log().info("stopped streaming with peer " + idText() + " (writer)");
    }

    private String idText() {
        return Long.toHexString(peer);
    }
}
