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
    private final PeerContext around;
    private volatile @Nullable OutgoingStream served;

    @GuardedBy("this")
    private boolean closed;

    /// The result of offering a message to the stream.
    enum OfferResult {
        TAKEN,
        FULL,
        /// No stream is attached.
        DETACHED
    }

    StreamWriter(long peer, StreamType kind, PeerStatus status, PeerContext around) {
        this.peer = peer;
        this.kind = kind;
        this.status = status;
        this.around = around;
        around.log().info("started streaming with peer " + shown() + " (writer)");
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
            before = served;
            served = stream;
        }
        status.activate();
        if (before != null) {
            giveUp(before);
            before.close();
            around.log()
                    .merged("closed an existing TCP streaming connection with peer " + shown() + " (" + kind.shown
                            + " writer)");
        }
        around.log()
                .merged(
                        LogLevel.INFO,
                        "established a TCP streaming connection with peer " + shown() + " (" + kind.shown + " writer)",
                        LogEvent.of("established TCP streaming connection with remote peer")
                                .with("stream-writer-type", kind.shown)
                                .withId("local-member-id", around.inbound().memberId())
                                .with("remote-peer-id", shown()));
        stream.start(new OutgoingStream.Sink() {
            @Override
            public void written(long bytes) {
                around.meters().sent(peer, bytes);
            }

            @Override
            public void appendsWritten(int count, long bytes, long nanos) {
                around.meters().appendsSent(peer, count, bytes, nanos);
            }

            @Override
            public void lost(String why) {
                detach(stream, why);
            }
        });
    }

    boolean isAttached() {
        return served != null;
    }

    private void detach(OutgoingStream stream, String why) {
        synchronized (this) {
            if (served != stream) {
                return;
            }
            served = null;
        }
        status.deactivate(kind.shown, "write", why);
        around.log().merged("lost the TCP streaming connection with peer " + shown() + " (" + kind.shown + " writer)");
        giveUp(stream);
    }

    /// Reports the peer as unreachable if the stream still has queued messages, which are lost.
    private void giveUp(OutgoingStream stream) {
        if (stream.hasQueued()) {
            around.inbound().unreachable(peer);
        }
    }

    /// Queues a message on the attached stream. Nothing is written until [#wake].
    OfferResult offer(Message message) {
        var stream = served;
        if (stream == null) {
            return OfferResult.DETACHED;
        }
        return stream.offer(message) ? OfferResult.TAKEN : OfferResult.FULL;
    }

    void wake() {
        var stream = served;
        if (stream != null) {
            stream.wake();
        }
    }

    void close() {
        @Nullable OutgoingStream last;
        synchronized (this) {
            closed = true;
            last = served;
            served = null;
        }
        if (last != null) {
            last.close();
            around.log()
                    .info("closed the TCP streaming connection with peer " + shown() + " (" + kind.shown + " writer)");
        }
        around.log().info("stopped streaming with peer " + shown() + " (writer)");
    }

    private String shown() {
        return Long.toHexString(peer);
    }
}
