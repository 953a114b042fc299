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

    private final long peerId;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile @Nullable SnapshotDelivery delivery;
    private volatile boolean closed;

    SnapshotSender(long peerId, PeerStatus status, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peerId = peerId;
        this.status = status;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
    }

    void send(OutgoingSnapshot snapshot) {
        try {
            peerContext.fileExecutor().execute(() -> sendNow(snapshot));
        } catch (RejectedExecutionException e) {
            reject(snapshot, "stopped");
        }
    }

    private void sendNow(OutgoingSnapshot snapshot) {
        if (!busy.compareAndSet(false, true)) {
            reject(snapshot, "another snapshot is in flight");
            return;
        }
        try {
            run(snapshot);
        } finally {
            busy.set(false);
        }
    }

    private void reject(OutgoingSnapshot snapshot, String reason) {
        long index = snapshot.message().snapshot().meta().index();
        peerContext
                .log()
                .warning("database snapshot [index: " + index + ", to: " + idText() + "] failed to be sent out ("
                        + reason + ")");
        closeSource(snapshot);
        peerContext.raftReceiver().snapshotDelivered(peerId, false);
    }

    private void run(OutgoingSnapshot snapshot) {
        long start = peerContext.time().nanos();
        peerContext.metrics().peers.snapshotSendStarted(peerId);
        long index = snapshot.message().snapshot().meta().index();
        int messageSize = MessageCodec.size(snapshot.message());
        long totalBytes = messageSize + snapshot.database().size();
        peerContext
                .log()
                .info(
                        "start to send database snapshot [index: " + index + ", to " + idText() + ", size "
                                + GoHumanize.bytes(totalBytes) + "]...",
                        event("sending database snapshot", index, totalBytes));
        var url = picker.pick();
        var failure = url == null
                ? "no usable peer URL"
                : deliver(new SnapshotDelivery(snapshot, url, picker, peerContext, loop));
        closeSource(snapshot);
        peerContext
                .metrics()
                .peers
                .snapshotSent(peerId, failure == null, peerContext.time().nanos() - start);
        if (failure == null) {
            status.activate();
            peerContext.metrics().peers.sent(peerId, totalBytes);
            peerContext.raftReceiver().snapshotDelivered(peerId, true);
            peerContext
                    .log()
                    .info(
                            "database snapshot [index: " + index + ", to: " + idText() + "] sent out successfully",
                            event("sent database snapshot", index, totalBytes));
            return;
        }
        peerContext
                .log()
                .warning("database snapshot [index: " + index + ", to: " + idText() + "] failed to be sent out ("
                        + failure + ")");
        if (failure.equals(PostResponse.MEMBER_REMOVED)) {
            peerContext.raftReceiver().removed(peerId);
        }
        if (url != null) {
            picker.unreachable(url);
        }
        status.snapshotFailed(CHANNEL_NAME, failure, index);
        peerContext.metrics().peers.sendFailed(peerId);
        peerContext.raftReceiver().unreachable(peerId);
        peerContext.raftReceiver().snapshotDelivered(peerId, false);
    }

    /// Delivers a snapshot. Returns null on success, and the error text otherwise.
    private @Nullable String deliver(SnapshotDelivery newDelivery) {
        delivery = newDelivery;
        try {
            return closed ? "stopped" : newDelivery.run();
        } catch (IOException e) {
            return "failed to read the database: " + e.getMessage();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "stopped";
        } catch (RuntimeException | Error e) {
            // Always report an outcome: raft pauses replication to the peer until it gets one.
            return String.valueOf(e);
        } finally {
            delivery = null;
            newDelivery.close();
        }
    }

    private void closeSource(OutgoingSnapshot snapshot) {
        try {
            snapshot.database().close();
        } catch (IOException e) {
            peerContext.log().warning("failed to close the database snapshot sent to " + idText() + " (" + e + ")");
        }
    }

    void close() {
        closed = true;
        var currentDelivery = delivery;
        if (currentDelivery != null) {
            currentDelivery.close();
        }
    }

    private LogEvent event(String message, long index, long bytes) {
        return LogEvent.of(message)
                .withId("remote-peer-id", peerId)
                .with("snapshot-index", index)
                .with("bytes", bytes)
                .with("size", GoHumanize.bytes(bytes));
    }

    private String idText() {
        return Long.toHexString(peerId);
    }
}
