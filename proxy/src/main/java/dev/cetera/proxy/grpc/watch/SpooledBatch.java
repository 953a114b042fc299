package dev.cetera.proxy.grpc.watch;

import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.proxy.grpc.call.Encoded;
import dev.cetera.proxy.grpc.call.FieldCursor;
import dev.cetera.proxy.grpc.call.Payload;
import dev.cetera.rpc.watch.MessageFramer;

/// A batch that is in a [dev.cetera.proxy.grpc.call.Spool], and is sent to each watcher in parts. Immutable.
final class SpooledBatch implements EventBatch {
    /// What a file counts as, so that the limits on buffered events also bound the number of files.
    private static final long ACCOUNTED_BYTES = 1 << 20;

    private static final int PART_BYTES = 64 << 10;

    /// The response without its events.
    final WatchResponse responseWithoutEvents;

    private final Payload events;
    private final long firstRevision;
    private final long lastRevision;
    private final int count;

    /// Scans a response, whose events are its last fields and are at least one.
    SpooledBatch(Payload response) {
        var fields = new FieldCursor(response);
        while (fields.next() && fields.number() != WatchResponse.EVENTS_FIELD_NUMBER) {}
        responseWithoutEvents = Encoded.parse(response.slice(0, fields.start()), WatchResponse.parser());
        events = response.slice(fields.start());
        firstRevision = revision(fields);
        int eventCount = 1;
        while (fields.end() < response.size() && fields.next()) {
            eventCount++;
        }
        count = eventCount;
        lastRevision = revision(fields);
    }

    private static long revision(FieldCursor cursor) {
        return Encoded.parse(cursor.value(), Event.parser()).getKv().getModRevision();
    }

    @Override
    public long firstRevision() {
        return firstRevision;
    }

    @Override
    public long lastRevision() {
        return lastRevision;
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public long heapBytes() {
        return ACCOUNTED_BYTES;
    }

    @Override
    public void release() {
        events.release();
    }

    /// Writes the events from a revision on, as one response or as fragments. Confined to one thread.
    final class PartWriter {
        private final WatchResponse response;
        private final int maxBytes;
        private final long fromRevision;
        private final FieldCursor fields = new FieldCursor(events.retain());
        private boolean skipping;

        // Offsets in the events
        private int writtenOffset;
        private int messageEnd;

        /// @param fromRevision at most [#lastRevision]
        /// @param maxBytes the size of a fragment; [Integer#MAX_VALUE] for a single response
        PartWriter(long fromRevision, long watchId, int maxBytes) {
            this.response =
                    responseWithoutEvents.toBuilder().setWatchId(watchId).build();
            this.maxBytes = maxBytes;
            this.fromRevision = fromRevision;
            this.skipping = fromRevision > firstRevision;
            var _ = fields.next();
        }

        /// Must be called once, when the transfer has ended.
        void close() {
            events.release();
        }

        boolean hasNext() {
            return writtenOffset < events.size();
        }

        /// Writes the next bytes, which may end anywhere in a message, or skips as many.
        void writeNext(MessageFramer out) {
            if (skipping) {
                skip();
                return;
            }
            if (writtenOffset == messageEnd) {
                beginMessage(out);
            }
            var part = events.slice(writtenOffset, writtenOffset + Math.min(messageEnd - writtenOffset, PART_BYTES))
                    .toByteArray();
            out.write(part, 0, part.length);
            writtenOffset += part.length;
        }

        private void skip() {
            while (revision(fields) < fromRevision) {
                var _ = fields.next();
                if (fields.start() - writtenOffset >= PART_BYTES) {
                    writtenOffset = fields.start();
                    return;
                }
            }
            skipping = false;
            writtenOffset = fields.start();
            messageEnd = writtenOffset;
        }

        private void beginMessage(MessageFramer out) {
            var fragment = response.toBuilder().setFragment(true).build();
            int maxEventBytes = maxBytes - fragment.getSerializedSize();
            if (maxBytes == Integer.MAX_VALUE) {
                messageEnd = events.size();
            } else {
                while (fields.next() && fields.end() - writtenOffset <= maxEventBytes) {}
                messageEnd = fields.start();
            }
            var headerBytes = (messageEnd < events.size() ? fragment : response).toByteArray();
            out.begin(headerBytes.length + messageEnd - writtenOffset);
            out.write(headerBytes, 0, headerBytes.length);
        }
    }
}
