package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.logs.Log;
import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.metrics.Histogram;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.SnapshotSource;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.interceptor.CallerContext;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Streams the backend file in chunks, the last of which is the SHA-256 of all the others. Reads may block on the disk,
/// so they run on a thread that may block, and only while the client keeps up: at most one chunk is read before
/// the transport asks for it. Thread-safe.
final class SnapshotStream implements ServerCallHandler<InputStream, SnapshotResponse> {
    static final int CHUNK_BYTES = 32 * 1024;

    /// What a download holds outside the socket: its own chunk, and two in grpc-java. With more in flight, a download
    /// on two cores takes two thirds of the time, but other clients' p99 meanwhile rises by a fifth.
    private static final int HELD_BYTES = 3 * CHUNK_BYTES;

    private static final Log LOG = Log.of("etcdserver/api/v3rpc");

    private final Node node;
    private final Histogram durations;
    private final Executor executor;
    private final RequestInterceptor interceptor;

    /// Creates the handler.
    ///
    /// @param executor the executor for tasks that may block on the disk
    SnapshotStream(Node node, Histogram durations, Executor executor, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.durations = durations;
        this.executor = executor;
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(
            ServerCall<InputStream, SnapshotResponse> call, Metadata metadata) {
        call.request(1); // the request has no fields, so it is not parsed
        return new Download(call, metadata);
    }

    /// One client's snapshot download. State that the event loop and the sender share is guarded by its own lock.
    private final class Download extends ServerCall.Listener<InputStream> implements Callback<SnapshotSource> {
        private final ServerCall<InputStream, SnapshotResponse> call;
        private final Metadata headers;

        /// Null before the snapshot is open, and after the transfer has ended.
        @GuardedBy("this")
        private @Nullable Transfer transfer;

        /// Whether a sender task is running or scheduled.
        @GuardedBy("this")
        private boolean sending;

        @GuardedBy("this")
        private boolean cancelled;

        @GuardedBy("this")
        private int heldBytes;

        private final UnsentAccount account;
        private final SendPermit permit;

        Download(ServerCall<InputStream, SnapshotResponse> call, Metadata headers) {
            this.headers = headers;
            this.call = call;
            this.account = ChunkedResponseSink.account(call.getAttributes());
            this.permit = new SendPermit(account, SendPermit.Kind.CHUNK);
            ChunkedResponseSink.markTransferring(call);
        }

        @Override
        public void onHalfClose() {
            var caller = CallerContext.of(call);
            var refusal = new ClientRequest(interceptor, call, headers, caller, SnapshotRequest.getDefaultInstance())
                    .start(node.asCaller(caller)::snapshot, this);
            if (refusal != null) {
                call.close(refusal, new Metadata());
            }
        }

        @Override
        public void onReady() {
            scheduleSend();
        }

        @Override
        public void onCancel() {
            synchronized (this) {
                cancelled = true;
            }
            onComplete();
            scheduleSend();
        }

        @Override
        public void onError(Refusal error) {
            if (!call.isCancelled()) {
                call.close(error.status(), new Metadata());
            }
        }

        @Override
        public void onSuccess(SnapshotSource source) {
            call.sendHeaders(new Metadata());
            synchronized (this) {
                transfer = new Transfer(source);
            }
            scheduleSend();
        }

        @Override
        public void onComplete() {
            setHeldBytes(0);
            permit.close();
        }

        private synchronized void setHeldBytes(int bytes) {
            account.addHeldBytes(bytes - heldBytes);
            heldBytes = bytes;
        }

        private void scheduleSend() {
            Transfer activeTransfer;
            synchronized (this) {
                activeTransfer = transfer;
                if (activeTransfer == null || sending) {
                    return;
                }
                sending = true;
            }
            executor.execute(() -> send(activeTransfer));
        }

        /// Sends chunks for as long as the client is ready.
        private void send(Transfer activeTransfer) {
            try {
                while (shouldSendMore()) {
                    var response = activeTransfer.nextResponse();
                    call.sendMessage(response);
                    if (activeTransfer.isFinished()) {
                        LOG.info("successfully sent database snapshot to client " + activeTransfer.sizeText);
                        durations.observeNanos(System.nanoTime() - activeTransfer.startNanos);
                        end(activeTransfer, Status.OK);
                    } else {
                        activeTransfer.readAhead();
                    }
                }
            } catch (IOException | RuntimeException | Error e) {
                // Close the snapshot on any failure, because the backend file grows while it is open.
                LOG.error("failed to send database snapshot (" + e.getMessage() + ")");
                end(activeTransfer, Status.UNKNOWN.withDescription(e.getMessage()));
            }
        }

        /// Returns whether to send another chunk. If the client is not ready, sending resumes at its next
        /// `onReady`. Readiness is checked under the lock, and `onReady` fires after it changes, so no signal
        /// is lost.
        private boolean shouldSendMore() throws IOException {
            Transfer current;
            synchronized (this) {
                current = transfer;
                if (current == null) {
                    return false;
                }
                if (!cancelled) {
                    sending = call.isReady() && takeTurn();
                    return sending;
                }
                transfer = null;
            }
            current.source.close();
            return false;
        }

        private synchronized boolean takeTurn() {
            if (!permit.acquire(HELD_BYTES, this::scheduleSend)) {
                setHeldBytes(0); // the call is ready, so the socket has its chunks
                return false;
            }
            setHeldBytes(HELD_BYTES);
            permit.release();
            return true;
        }

        private void end(Transfer endedTransfer, Status status) {
            synchronized (this) {
                if (transfer == null) {
                    return; // the call has already ended
                }
                transfer = null;
            }
            try {
                endedTransfer.source.close();
            } catch (IOException failure) {
                LOG.warning("failed to close a database snapshot (" + failure.getMessage() + ")");
            }
            try {
                call.close(status, new Metadata());
            } catch (IllegalStateException _) {
                // grpc-java closes the call itself after an Error in its own code.
                assert !status.isOk();
            }
        }
    }

    /// The progress of sending one snapshot. Confined to one sender at a time.
    private static final class Transfer {
        final SnapshotSource source;
        final String sizeText;
        final long startNanos = System.nanoTime();
        private final MessageDigest digest = sha256();
        private final byte[] chunk = new byte[CHUNK_BYTES];
        private long remainingBytes;
        private @Nullable String version;
        private boolean finished;

        /// The length of the data in `chunk` that has been hashed and not yet sent.
        private int unsentLength;

        Transfer(SnapshotSource source) {
            this.source = source;
            this.remainingBytes = source.size();
            this.sizeText = formatSize(remainingBytes);
            LOG.info("sending database snapshot to client " + sizeText);
        }

        boolean isFinished() {
            return finished;
        }

        /// Returns the next response. It aliases a buffer that the next read overwrites, by which time sending
        /// has copied it.
        SnapshotResponse nextResponse() throws IOException {
            if (remainingBytes == 0) {
                finished = true;
                return response(ByteString.copyFrom(digest.digest()));
            }
            readAhead();
            int length = unsentLength;
            unsentLength = 0;
            remainingBytes -= length;
            return response(UnsafeByteOperations.unsafeWrap(chunk, 0, length));
        }

        /// Reads and hashes the next chunk, unless that is done. The event loop meanwhile writes the previous one.
        void readAhead() throws IOException {
            if (unsentLength > 0) {
                return;
            }
            var buffer = ByteBuffer.wrap(chunk, 0, (int) Math.min(CHUNK_BYTES, remainingBytes));
            while (buffer.hasRemaining()) {
                if (source.read(buffer) < 0) {
                    throw new EOFException("the snapshot ended " + remainingBytes + " bytes early");
                }
            }
            unsentLength = buffer.position();
            digest.update(chunk, 0, unsentLength);
        }

        private SnapshotResponse response(ByteString blob) throws IOException {
            if (version == null) {
                version = source.storageVersion();
            }
            return SnapshotResponse.newBuilder()
                    .setRemainingBytes(remainingBytes)
                    .setBlob(blob)
                    .setVersion(version)
                    .build();
        }
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /// Formats a size in decimal units, such as `20 kB [20480 bytes]`.
    static String formatSize(long size) {
        var units = "kMGTPE";
        double value = size;
        int unit = -1;
        while (value >= 1000 && unit < units.length() - 1) {
            value /= 1000;
            unit++;
        }
        var number = unit >= 0 && value < 9.95
                ? String.format(java.util.Locale.ROOT, "%.1f", value)
                : Long.toString(Math.round(value));
        return number + " " + (unit < 0 ? "" : units.charAt(unit)) + "B [" + size + " bytes]";
    }
}
