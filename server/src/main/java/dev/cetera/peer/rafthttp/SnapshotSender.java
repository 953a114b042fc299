package dev.cetera.peer.rafthttp;

import dev.cetera.golang.GoHumanize;
import dev.cetera.logs.LogEvent;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.raftpb.MessageCodec;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Sends snapshots to one peer, one at a time and on a separate thread, and reports each outcome. Thread-safe.
final class SnapshotSender {
    private static final String CHANNEL_NAME = "sendMsgSnap";

    private final long peer;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile @Nullable SnapshotDelivery delivery;
    private volatile boolean closed;

    SnapshotSender(long peer, PeerStatus status, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peer = peer;
        this.status = status;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
    }

    void send(OutgoingSnapshot snapshot) {
        try {
            peerContext.files().execute(() -> sendNow(snapshot));
        } catch (RejectedExecutionException stopped) {
            refuse(snapshot, "stopped");
        }
    }

    private void sendNow(OutgoingSnapshot snapshot) {
        if (!busy.compareAndSet(false, true)) {
            refuse(snapshot, "another snapshot is in flight");
            return;
        }
        try {
            run(snapshot);
        } finally {
            busy.set(false);
        }
    }

    private void refuse(OutgoingSnapshot snapshot, String why) {
        long index = snapshot.message().snapshot().meta().index();
        peerContext
                .log()
                .warning("database snapshot [index: " + index + ", to: " + idText() + "] failed to be sent out (" + why
                        + ")");
        closeSource(snapshot);
        peerContext.inbound().snapshotDelivered(peer, false);
    }

    private void run(OutgoingSnapshot snapshot) {
        long start = peerContext.time().nanos();
        peerContext.metrics().peers.snapshotSendBegan(peer);
        long index = snapshot.message().snapshot().meta().index();
        int messageSize = MessageCodec.size(snapshot.message());
        long total = messageSize + snapshot.database().size();
        peerContext
                .log()
                .info(
                        "start to send database snapshot [index: " + index + ", to " + idText() + ", size "
                                + GoHumanize.bytes(total) + "]...",
                        event("sending database snapshot", index, total));
        var url = picker.pick();
        var failure = url == null
                ? "no usable peer URL"
                : deliver(new SnapshotDelivery(snapshot, url, picker, peerContext, loop));
        closeSource(snapshot);
        peerContext
                .metrics()
                .peers
                .snapshotSent(peer, failure == null, peerContext.time().nanos() - start);
        if (failure == null) {
            status.activate();
            peerContext.metrics().peers.sent(peer, total);
            peerContext.inbound().snapshotDelivered(peer, true);
            peerContext
                    .log()
                    .info(
                            "database snapshot [index: " + index + ", to: " + idText() + "] sent out successfully",
                            event("sent database snapshot", index, total));
            return;
        }
        peerContext
                .log()
                .warning("database snapshot [index: " + index + ", to: " + idText() + "] failed to be sent out ("
                        + failure + ")");
        if (failure.equals(PostResponse.REMOVED)) {
            peerContext.inbound().removed();
        }
        if (url != null) {
            picker.unreachable(url);
        }
        status.deactivate(CHANNEL_NAME, "post", failure);
        peerContext.metrics().peers.sendFailed(peer);
        peerContext.inbound().unreachable(peer);
        peerContext.inbound().snapshotDelivered(peer, false);
    }

    /// Delivers a snapshot. Returns null on success, and the error text otherwise.
    private @Nullable String deliver(SnapshotDelivery next) {
        delivery = next;
        try {
            return closed ? "stopped" : next.run();
        } catch (IOException failed) {
            return "failed to read the database: " + failed.getMessage();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return "stopped";
        } catch (RuntimeException | Error broken) {
            // Always report an outcome: raft pauses replication to the peer until it gets one.
            return String.valueOf(broken);
        } finally {
            delivery = null;
            next.close();
        }
    }

    private void closeSource(OutgoingSnapshot snapshot) {
        try {
            snapshot.database().close();
        } catch (IOException failed) {
            peerContext
                    .log()
                    .warning("failed to close the database snapshot sent to " + idText() + " (" + failed + ")");
        }
    }

    void close() {
        closed = true;
        var current = delivery;
        if (current != null) {
            current.close();
        }
    }

    private LogEvent event(String message, long index, long bytes) {
        return LogEvent.of(message)
                .withId("remote-peer-id", peer)
                .with("snapshot-index", index)
                .with("bytes", bytes)
                .with("size", GoHumanize.bytes(bytes));
    }

    private String idText() {
        return Long.toHexString(peer);
    }
}
