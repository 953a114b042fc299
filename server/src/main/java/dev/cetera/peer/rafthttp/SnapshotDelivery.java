package dev.cetera.peer.rafthttp;

import dev.cetera.golang.GoHumanize;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.PeerException;
import dev.cetera.node.spi.ResumableSource;
import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.peer.codec.MessageFrameWriter;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.raftpb.TransferManifest;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpRequest;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The requests that deliver one snapshot. It first asks the receiver for an offset ([OffsetExchange]). A receiver that
/// does not know that request gets the database in one request, as from etcd. Any other gets the parts of the
/// [ResumableSource], and is asked again after each interruption, until the [ResumeBudget] is spent.
///
/// The request for the offset carries a *manifest*: the term, the snapshot's index, a random ID of this image of the
/// backend, and the size of each part. It precedes every attempt, because etcd may replace the receiver in
/// mid-transfer. Raft sees one outcome for all attempts.
///
/// Confined to the sending thread, except [#close].
final class SnapshotDelivery {
    /// Long enough for a restart of the receiver. Meanwhile the sender's backend reuses no page of the snapshot.
    private static final long RESUME_BUDGET_NANOS = TimeUnit.MINUTES.toNanos(2);

    /// The delay between two requests for the offset, as a multiple of that between two attempts to open a stream.
    private static final int RETRY_FACTOR = 5;

    private final OutgoingSnapshot snapshot;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final PeerHttpClient client;
    private final CountDownLatch closed = new CountDownLatch(1);
    private PeerUrl url;
    private volatile @Nullable SnapshotUpload upload;

    /// The position of the next byte to send.
    private long position;

    /// The outcome of one request.
    ///
    /// @param failure null if the receiver has the snapshot
    /// @param retry whether another request may succeed
    private record Result(@Nullable String failure, boolean retry) {}

    SnapshotDelivery(
            OutgoingSnapshot snapshot, PeerUrl url, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.snapshot = snapshot;
        this.url = url;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
        this.client = peerContext.newHttpClient(loop);
    }

    /// Returns null once the receiver has the snapshot, and the error text otherwise.
    ///
    /// @throws IOException if the snapshot is unreadable
    @Nullable
    String run() throws IOException, InterruptedException {
        return snapshot.database() instanceof ResumableSource source ? sendResumably(source) : sendDatabase().failure;
    }

    private Result sendDatabase() throws IOException, InterruptedException {
        position = 0;
        var database = snapshot.database();
        return post(peerContext.requestFactory().snapshot(url), database::read, database.size());
    }

    private @Nullable String sendResumably(ResumableSource source) throws IOException, InterruptedException {
        var message = snapshot.message();
        var manifest = new TransferManifest(
                message.term(), message.snapshot().meta().index(), new SecureRandom().nextLong(), source.partSizes());
        var budget = new ResumeBudget(RESUME_BUDGET_NANOS, peerContext.time().nanos());
        while (true) {
            var result = attempt(source, manifest, budget);
            // Before the first byte there is nothing to keep, and raft retries with a newer snapshot.
            if (!result.retry
                    || position == 0
                    || budget.isSpent(peerContext.time().nanos())) {
                return result.failure;
            }
            if (closed.await(RETRY_FACTOR * peerContext.options().retryDelayNanos(), TimeUnit.NANOSECONDS)) {
                return "stopped";
            }
            picker.unreachable(url);
            url = Objects.requireNonNullElse(picker.pick(), url);
        }
    }

    private Result attempt(ResumableSource source, TransferManifest manifest, ResumeBudget budget)
            throws IOException, InterruptedException {
        return switch (requestOffset(manifest)) {
            case PeerHttpClient.Failure(String reason) -> new Result(reason, true);
            case PeerHttpClient.Response response ->
                switch (response.status()) {
                    case 200 -> sendParts(source, manifest, response.text(), budget);
                    case 204 -> new Result(null, false);
                    case 409, 503 -> new Result(PostResponse.stripNewline(response.text()), response.status() == 503);
                    default -> new Result(sendDatabase().failure, false);
                };
        };
    }

    private PeerHttpClient.Outcome requestOffset(TransferManifest manifest) throws InterruptedException {
        var outcome = new ArrayBlockingQueue<PeerHttpClient.Outcome>(1);
        var targetUrl = url;
        long timeout =
                peerContext.options().dialTimeoutNanos() + peerContext.options().idleTimeoutNanos();
        loop.execute(() -> client.sendOnce(
                targetUrl, peerContext.requestFactory().offset(targetUrl, manifest), timeout, outcome::add));
        var result = outcome.poll(2 * timeout, TimeUnit.NANOSECONDS); // the event loop may have shut down
        return result == null ? new PeerHttpClient.Failure("i/o timeout") : result;
    }

    private Result sendParts(ResumableSource source, TransferManifest manifest, String offset, ResumeBudget budget)
            throws IOException, InterruptedException {
        if (!offset.matches("[0-9]{1,18}") || Long.parseLong(offset) > manifest.totalBytes()) {
            return new Result("the receiver named an invalid offset", false);
        }
        position = Long.parseLong(offset);
        if (position > 0) {
            log("resuming", "after " + GoHumanize.bytes(position) + " of " + GoHumanize.bytes(manifest.totalBytes()));
        }
        budget.begin(position, peerContext.time().nanos());
        var head = peerContext.requestFactory().parts(url, manifest, position);
        var result = post(head, buffer -> source.readParts(position, buffer), manifest.totalBytes());
        budget.interrupted(peerContext.time().nanos());
        if (result.retry) {
            log("interrupted while sending", result.failure);
        } else if (result.failure != null && position == manifest.totalBytes()) {
            // That protocol depends on no annotation, and stops this member if the damage is in its own file.
            log("falling back to etcd's protocol for", result.failure);
            return new Result(sendDatabase().failure, false);
        }
        return result;
    }

    /// Posts the message, and the bytes from [#position] up to `size`.
    private Result post(HttpRequest head, SnapshotUpload.Reader body, long size)
            throws IOException, InterruptedException {
        var request = new SnapshotUpload(peerContext, loop);
        upload = request;
        try {
            if (closed.getCount() == 0) {
                return new Result("stopped", false);
            }
            request.open(url, head);
            writeMessage(request);
            var throttle = new TransferThrottle(peerContext.time().nanos());
            for (int read = request.copy(body); read >= 0; read = request.copy(body)) {
                position += read;
                yieldToReplication(throttle);
            }
            if (position != size) {
                return new Result("read " + position + " bytes, but the database size is " + size, false);
            }
            peerContext.log().info("wrote database snapshot out [total bytes: " + size + "]");
            var response = request.finish(size);
            var failure = PostResponse.failureReason(
                    response, url, head.uri(), snapshot.message().to(), peerContext);
            return new Result(failure, !request.hasFinalResponse());
        } catch (PeerException e) {
            return new Result(String.valueOf(e.getMessage()), !request.hasFinalResponse() && closed.getCount() > 0);
        } finally {
            upload = null;
            request.close();
        }
    }

    private void yieldToReplication(TransferThrottle throttle) throws InterruptedException {
        var raftStatus = peerContext.raftReceiver().status();
        while (throttle.mustPause(
                raftStatus.lastIndex(), raftStatus.commit(), peerContext.time().nanos())) {
            TimeUnit.MILLISECONDS.sleep(1);
            raftStatus = peerContext.raftReceiver().status();
        }
    }

    private void writeMessage(SnapshotUpload request) throws PeerException, InterruptedException {
        int size = MessageCodec.size(snapshot.message());
        var framed = request.allocate(Long.BYTES + size).writeLong(size);
        MessageFrameWriter.writeUnframed(snapshot.message(), size, framed);
        request.write(framed);
    }

    private void log(String action, @Nullable String detail) {
        var message = snapshot.message();
        peerContext
                .log()
                .info(action + " database snapshot [index: "
                        + message.snapshot().meta().index() + ", to: " + Long.toHexString(message.to()) + "] (" + detail
                        + ")");
    }

    /// Aborts the delivery. Thread-safe and idempotent.
    void close() {
        closed.countDown();
        client.close();
        var current = upload;
        if (current != null) {
            current.close();
        }
    }
}
