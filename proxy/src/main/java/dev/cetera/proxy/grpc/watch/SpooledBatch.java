package dev.cetera.proxy.grpc.watch;

import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.proxy.grpc.call.Encoded;
import dev.cetera.proxy.grpc.call.FieldCursor;
import dev.cetera.proxy.grpc.call.Payload;
import dev.cetera.rpc.watch.MessageFramer;

/// A batch that is in a [dev.cetera.proxy.grpc.call.Spool] file, and is sent to each watcher in parts. Immutable.
final class SpooledBatch implements EventBatch {
    /// What a file counts as, so that the limits on buffered events also bound the number of files.
    private static final long COUNTED_BYTES = 1 << 20;

    private static final int PART_BYTES = 64 << 10;

    /// The response without its events.
    final WatchResponse head;

    private final Payload events;
    private final long firstRevision;
    private final long lastRevision;
    private final int count;

    /// Scans a response, whose events are its last fields and are at least one.
    SpooledBatch(Payload response) {
        var fields = new FieldCursor(response);
        while (fields.next() && fields.number() != WatchResponse.EVENTS_FIELD_NUMBER) {}
        head = Encoded.parse(response.slice(0, fields.start()), WatchResponse.parser());
        events = response.slice(fields.start());
        firstRevision = revision(fields);
        int found = 1;
        while (fields.end() < response.size() && fields.next()) {
            found++;
        }
        count = found;
        lastRevision = revision(fields);
    }

    private static long revision(FieldCursor atEvent) {
        return Encoded.parse(atEvent.value(), Event.parser()).getKv().getModRevision();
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
        return COUNTED_BYTES;
    }

    /// Writes the events from a revision on, as one response or as fragments. Confined to one thread.
    final class Parts {
        private final WatchResponse response;
        private final int maxBytes;
        private final long from;
        private final FieldCursor fields = new FieldCursor(events);
        private boolean skipping;

        // Offsets in the events
        private int written;
        private int messageEnd;

        /// @param from at most [#lastRevision]
        /// @param maxBytes the size of a fragment; [Integer#MAX_VALUE] for a single response
        Parts(long from, long watchId, int maxBytes) {
            this.response = head.toBuilder().setWatchId(watchId).build();
            this.maxBytes = maxBytes;
            this.from = from;
            this.skipping = from > firstRevision;
            var _ = fields.next();
        }

        boolean hasNext() {
            return written < events.size();
        }

        /// Writes the next bytes, which may end anywhere in a message, or skips as many.
        void writeNext(MessageFramer out) {
            if (skipping) {
                skip();
                return;
            }
            if (written == messageEnd) {
                begin(out);
            }
            var part = events.slice(written, written + Math.min(messageEnd - written, PART_BYTES))
                    .toByteArray();
            out.write(part, 0, part.length);
            written += part.length;
        }

        private void skip() {
            while (revision(fields) < from) {
                var _ = fields.next();
                if (fields.start() - written >= PART_BYTES) {
                    written = fields.start();
                    return;
                }
            }
            skipping = false;
            written = fields.start();
            messageEnd = written;
        }

        private void begin(MessageFramer out) {
            var fragment = response.toBuilder().setFragment(true).build();
            int room = maxBytes - fragment.getSerializedSize();
            if (maxBytes == Integer.MAX_VALUE) {
                messageEnd = events.size();
            } else {
                while (fields.next() && fields.end() - written <= room) {}
                messageEnd = fields.start();
            }
            var first = (messageEnd < events.size() ? fragment : response).toByteArray();
            out.begin(first.length + messageEnd - written);
            out.write(first, 0, first.length);
        }
    }
}
