package dev.cetera.peer.rafthttp;

import dev.cetera.golang.GoHumanize;
import dev.cetera.logs.LogEvent;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.PeerException;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.peer.codec.MessageFrameWriter;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Sends snapshots to one peer, one at a time and on a separate thread. The body of the POST request is `u64be length ·
/// message · database`. Thread-safe.
final class SnapshotSender {
    private static final String SHOWN = "sendMsgSnap";

    private final long peer;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext around;
    private final EventLoop loop;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile @Nullable SnapshotUpload snapshotUpload;
    private volatile boolean closed;

    SnapshotSender(long peer, PeerStatus status, UrlPicker picker, PeerContext around, EventLoop loop) {
        this.peer = peer;
        this.status = status;
        this.picker = picker;
        this.around = around;
        this.loop = loop;
    }

    void send(OutgoingSnapshot snapshot) {
        try {
            around.files().execute(() -> sendNow(snapshot));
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
        around.log()
                .warning("database snapshot [index: " + index + ", to: " + shown() + "] failed to be sent out (" + why
                        + ")");
        closeSource(snapshot);
        around.inbound().snapshotDelivered(peer, false);
    }

    private void run(OutgoingSnapshot snapshot) {
        long start = around.time().nanos();
        around.meters().snapshotSending(peer);
        long index = snapshot.message().snapshot().meta().index();
        int messageSize = MessageCodec.size(snapshot.message());
        long total = messageSize + snapshot.database().size();
        around.log()
                .info(
                        "start to send database snapshot [index: " + index + ", to " + shown() + ", size "
                                + GoHumanize.bytes(total) + "]...",
                        event("sending database snapshot", index, total));
        var url = picker.pick();
        var failure = post(url, snapshot, messageSize);
        closeSource(snapshot);
        around.meters().snapshotSent(peer, failure == null, around.time().nanos() - start);
        if (failure == null) {
            status.activate();
            around.meters().sent(peer, total);
            around.inbound().snapshotDelivered(peer, true);
            around.log()
                    .info(
                            "database snapshot [index: " + index + ", to: " + shown() + "] sent out successfully",
                            event("sent database snapshot", index, total));
            return;
        }
        around.log()
                .warning("database snapshot [index: " + index + ", to: " + shown() + "] failed to be sent out ("
                        + failure + ")");
        if (failure.equals(PostResponse.REMOVED)) {
            around.inbound().removed();
        }
        if (url != null) {
            picker.unreachable(url);
        }
        status.deactivate(SHOWN, "post", failure);
        around.meters().sendFailed(peer);
        around.inbound().unreachable(peer);
        around.inbound().snapshotDelivered(peer, false);
    }

    /// Posts a snapshot. Returns null on success, and the error text otherwise.
    private @Nullable String post(@Nullable PeerUrl url, OutgoingSnapshot snapshot, int messageSize) {
        if (url == null) {
            return "no usable peer URL";
        }
        var sending = new SnapshotUpload(around, loop);
        snapshotUpload = sending;
        try {
            if (closed) {
                return "stopped";
            }
            sending.open(url);
            sending.write(messageHead(sending, snapshot.message(), messageSize));
            long bytes = 0;
            for (int read = sending.copy(snapshot.database()); read >= 0; ) {
                bytes += read;
                read = sending.copy(snapshot.database());
            }
            if (bytes != snapshot.database().size()) {
                return "read " + bytes + " bytes, but the database size is "
                        + snapshot.database().size();
            }
            around.log().info("wrote database snapshot out [total bytes: " + bytes + "]");
            return PostResponse.failure(sending.finish(bytes), url, RequestFactory.SNAPSHOT_PATH, peer, around);
        } catch (PeerException failed) {
            return String.valueOf(failed.getMessage());
        } catch (IOException failed) {
            return "failed to read the database: " + failed.getMessage();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return "stopped";
        } catch (RuntimeException | Error broken) {
            // Always report an outcome: raft pauses replication to the peer until it gets one.
            return String.valueOf(broken);
        } finally {
            snapshotUpload = null;
            sending.close();
        }
    }

    private static ByteBuf messageHead(SnapshotUpload sending, Message.InstallSnapshot message, int size) {
        var head = sending.allocate(Long.BYTES + size);
        head.writeLong(size);
        MessageFrameWriter.writeBare(message, size, head);
        return head;
    }

    private void closeSource(OutgoingSnapshot snapshot) {
        try {
            snapshot.database().close();
        } catch (IOException failed) {
            around.log().warning("failed to close the database snapshot sent to " + shown() + " (" + failed + ")");
        }
    }

    void close() {
        closed = true;
        var sending = snapshotUpload;
        if (sending != null) {
            sending.close();
        }
    }

    private LogEvent event(String message, long index, long bytes) {
        return LogEvent.of(message)
                .withId("remote-peer-id", peer)
                .with("snapshot-index", index)
                .with("bytes", bytes)
                .with("size", GoHumanize.bytes(bytes));
    }

    private String shown() {
        return Long.toHexString(peer);
    }
}
