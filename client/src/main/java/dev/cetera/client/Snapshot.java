package dev.cetera.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/// A snapshot of a member's backend, as a stream. Not thread-safe: read it from one thread.
///
/// Reads throw [CanceledException] after an interrupt or a [#close] from another thread, [DeadlineException] when the
/// deadline expires, and another [EtcdException] for any other failure; never a raw gRPC status. The request is retried
/// only until the first data arrives.
public final class Snapshot extends InputStream {
    private static final int MAX_ATTEMPTS = 100;

    /// Each request wakes the connection's thread. At most twice as many chunks, of 32 KiB each, wait to be read.
    private static final int REQUESTED_CHUNKS = 16;

    private final BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>();
    private final CallInvoker calls;
    private volatile @Nullable StreamCall<SnapshotRequest, SnapshotResponse> stream;
    private volatile boolean canceled;
    private volatile boolean hasReceivedData;
    private int attempts;
    private long takenChunks;
    private int reauthentications;
    private ByteString currentChunk = ByteString.EMPTY;
    private int position;
    private volatile long remainingBytes = -1;
    private volatile String storageVersion = "";
    private boolean isEof;

    /// A chunk of data, or the end of the stream: normal, or with a failure.
    private record Chunk(
            ByteString bytes,
            long remainingBytes,
            boolean isLast,
            @Nullable EtcdException error) {}

    private Snapshot(CallInvoker calls) {
        this.calls = calls;
    }

    static Snapshot open(CallInvoker calls) {
        var snapshot = new Snapshot(calls);
        snapshot.openStream(null);
        return snapshot;
    }

    private void openStream(@Nullable StreamCall<?, ?> failedStream) {
        attempts++;
        var openedStream = calls.open(MaintenanceGrpc.getSnapshotMethod(), failedStream, new ResponseListener());
        stream = openedStream;
        if (canceled) { // a concurrent close may have seen only the failed stream
            openedStream.cancel();
        }
    }

    /// Returns the number of bytes still to come, as of the data read so far, or -1 before any data has arrived. The
    /// member does not count the checksum.
    public long remaining() {
        return remainingBytes;
    }

    /// Returns the storage version of the snapshot, such as `3.6.0`. It is empty before any data has arrived, and for
    /// clusters older than 3.6.
    public String storageVersion() {
        return storageVersion;
    }

    /// Writes the whole snapshot to `file`, which must not exist, and closes this stream. On failure, the partial file
    /// is deleted. On a POSIX file system, only the owner can read the file.
    public void saveTo(Path file) throws IOException {
        try (this) {
            // Opened outside the block that deletes the file, so that an existing file is never deleted.
            var out = Channels.newOutputStream(createPrivate(file));
            try (out) {
                transferTo(out);
            } catch (IOException | RuntimeException e) {
                Files.deleteIfExists(file);
                throw e;
            }
        }
    }

    private static WritableByteChannel createPrivate(Path file) throws IOException {
        var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        var ownerOnly = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        return file.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? Files.newByteChannel(file, options, ownerOnly)
                : Files.newByteChannel(file, options);
    }

    @Override
    public int read() {
        return fillBuffer() ? currentChunk.byteAt(position++) & 0xff : -1;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) {
        if (length == 0) {
            return 0;
        }
        if (!fillBuffer()) {
            return -1;
        }
        int count = Math.min(length, currentChunk.size() - position);
        currentChunk.substring(position, position + count).copyTo(buffer, offset);
        position += count;
        return count;
    }

    private boolean fillBuffer() {
        while (position == currentChunk.size()) {
            if (canceled) {
                throw new CanceledException(EtcdException.Fate.NOT_APPLIED);
            }
            if (isEof) {
                return false;
            }
            Chunk chunk;
            try {
                chunk = chunks.take();
            } catch (InterruptedException e) {
                close();
                Thread.currentThread().interrupt();
                throw new CanceledException(EtcdException.Fate.NOT_APPLIED);
            }
            if (chunk.error != null) {
                chunks.add(chunk); // later reads fail in the same way
                throw chunk.error;
            }
            isEof = chunk.isLast;
            currentChunk = chunk.bytes;
            remainingBytes = chunk.remainingBytes;
            position = 0;
            var currentStream = stream;
            if (currentStream != null && ++takenChunks % REQUESTED_CHUNKS == 0) {
                currentStream.request(REQUESTED_CHUNKS);
            }
        }
        return true;
    }

    @Override
    public void close() {
        canceled = true;
        var currentStream = stream;
        if (currentStream != null) {
            currentStream.cancel();
        }
    }

    private final class ResponseListener implements StreamCall.Listener<SnapshotRequest, SnapshotResponse> {
        @Override
        public void onOpen(StreamCall<SnapshotRequest, SnapshotResponse> openedStream, String endpoint) {
            openedStream.request(2 * REQUESTED_CHUNKS);
            openedStream.send(SnapshotRequest.getDefaultInstance());
            openedStream.halfClose();
        }

        @Override
        public void onMessage(StreamCall<SnapshotRequest, SnapshotResponse> sourceStream, SnapshotResponse response) {
            stream = sourceStream; // the first response can arrive before openStream has stored it
            hasReceivedData = true;
            if (!response.getVersion().isEmpty()) {
                storageVersion = response.getVersion();
            }
            chunks.add(new Chunk(response.getBlob(), response.getRemainingBytes(), false, null));
        }

        @Override
        public void onClose(StreamCall<SnapshotRequest, SnapshotResponse> closedStream, @Nullable CallFailure failure) {
            if (failure == null) {
                chunks.add(new Chunk(ByteString.EMPTY, 0, true, null));
                return;
            }
            var error = EtcdException.from(failure);
            boolean retryable = error.code() == Code.UNAVAILABLE
                    || (calls.hadStaleToken(failure) && reauthentications++ < CallInvoker.MAX_REAUTHENTICATIONS);
            if (retryable && !hasReceivedData && attempts < MAX_ATTEMPTS && !canceled) {
                openStream(closedStream);
            } else {
                chunks.add(new Chunk(ByteString.EMPTY, 0, true, error));
            }
        }
    }
}
