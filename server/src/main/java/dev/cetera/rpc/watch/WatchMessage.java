package dev.cetera.rpc.watch;

import com.google.protobuf.CodedOutputStream;
import dev.cetera.watch.Events;
import dev.cetera.watch.Response;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An outgoing `WatchResponse`, or a part of one. It owns only the fields before `events`. The encoded events are
/// shared by all recipients and are copied at most once, into the transport's buffer. Immutable.
final class WatchMessage {
    private static final int HEADER = 1;
    private static final int WATCH_ID = 2;
    private static final int CREATED = 3;
    private static final int CANCELED = 4;
    private static final int COMPACT_REVISION = 5;
    private static final int CANCEL_REASON = 6;
    private static final int FRAGMENT = 7;

    /// Empty except in the first part.
    private final byte[] head;

    private final Response response;
    /// The size of the events in the later parts.
    private final long laterPartsBytes;

    private WatchMessage(byte[] head, Response response, long laterPartsBytes) {
        this.head = head;
        this.response = response;
        this.laterPartsBytes = laterPartsBytes;
    }

    /// Creates one part of a message; see [dev.cetera.watch.WatchSink#sendPart].
    static WatchMessage part(byte[] header, Response part, long offset, long eventBytes) {
        var head = offset == 0 ? of(header, part).head : new byte[0];
        return new WatchMessage(head, part, eventBytes - offset - part.events().size());
    }

    /// Creates the message that consists of these parts.
    static WatchMessage join(List<WatchMessage> parts) {
        var first = parts.getFirst();
        var events =
                Events.concat(parts.stream().map(part -> part.response.events()).toList());
        return new WatchMessage(
                first.head, Response.events(first.response.watchId(), first.response.revision(), events), 0);
    }

    boolean isFirst() {
        return head.length > 0;
    }

    boolean isLast() {
        return laterPartsBytes == 0;
    }

    boolean isWhole() {
        return isFirst() && isLast();
    }

    /// Returns the size of this part and the later ones.
    int remainingSize() {
        return Math.toIntExact(size() + laterPartsBytes);
    }

    Response response() {
        return response;
    }

    /// Creates the message for a response.
    ///
    /// @param header an encoded `ResponseHeader`
    static WatchMessage of(byte[] header, Response response) {
        var head = new byte[headSize(header, response)];
        var out = CodedOutputStream.newInstance(head);
        try {
            out.writeByteArray(HEADER, header);
            if (response.watchId() != 0) {
                out.writeInt64(WATCH_ID, response.watchId());
            }
            if (response.created()) {
                out.writeBool(CREATED, true);
            }
            if (response.canceled()) {
                out.writeBool(CANCELED, true);
            }
            if (response.compactRevision() != 0) {
                out.writeInt64(COMPACT_REVISION, response.compactRevision());
            }
            if (!response.cancelReason().isEmpty()) {
                out.writeString(CANCEL_REASON, response.cancelReason());
            }
            if (response.fragment()) {
                out.writeBool(FRAGMENT, true);
            }
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new IllegalStateException("the watch response differs from its computed size", e);
        }
        return new WatchMessage(head, response, 0);
    }

    private static int headSize(byte[] header, Response response) {
        int size = CodedOutputStream.computeByteArraySize(HEADER, header);
        if (response.watchId() != 0) {
            size += CodedOutputStream.computeInt64Size(WATCH_ID, response.watchId());
        }
        if (response.created()) {
            size += CodedOutputStream.computeBoolSize(CREATED, true);
        }
        if (response.canceled()) {
            size += CodedOutputStream.computeBoolSize(CANCELED, true);
        }
        if (response.compactRevision() != 0) {
            size += CodedOutputStream.computeInt64Size(COMPACT_REVISION, response.compactRevision());
        }
        if (!response.cancelReason().isEmpty()) {
            size += CodedOutputStream.computeStringSize(CANCEL_REASON, response.cancelReason());
        }
        if (response.fragment()) {
            size += CodedOutputStream.computeBoolSize(FRAGMENT, true);
        }
        return size;
    }

    int size() {
        return Math.toIntExact(head.length + response.events().size());
    }

    void writeTo(OutputStream out) throws IOException {
        out.write(head);
        response.events().writeTo(out);
    }

    byte[] toByteArray() {
        var out = new ByteArrayOutputStream(size());
        try {
            writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to an in-memory buffer", e);
        }
        return out.toByteArray();
    }

    /// Returns the message as a stream of known length, which grpc-java drains directly into its buffers.
    InputStream stream() {
        return new Body(this);
    }

    /// The stream of one message, confined to its reader. Plain reads, which grpc-java does not use, make a copy.
    private static final class Body extends InputStream implements KnownLength, Drainable {
        private final WatchMessage message;
        private @Nullable InputStream copy;
        private boolean drained;

        Body(WatchMessage message) {
            this.message = message;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            if (copy != null || drained) {
                return Math.toIntExact(bytes().transferTo(target));
            }
            drained = true;
            message.writeTo(target);
            return message.size();
        }

        @Override
        public int available() {
            try {
                return copy == null && !drained ? message.size() : bytes().available();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public int read() throws IOException {
            return bytes().read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            return bytes().read(buffer, offset, length);
        }

        private InputStream bytes() {
            var stream = copy;
            if (stream == null) {
                stream = new ByteArrayInputStream(drained ? new byte[0] : message.toByteArray());
                copy = stream;
            }
            return stream;
        }
    }
}
