package dev.cetera.proxy.grpc.watch;

import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.rpc.watch.MessageFramer;
import java.util.List;

/// A batch that is on the heap. Immutable.
final class HeapBatch implements EventBatch {
    /// The heap size of a batch and its buffer entries, excluding the array contents.
    private static final int OVERHEAD_BYTES = 256;

    private static final int INDEX_BYTES_PER_EVENT = Long.BYTES + Integer.BYTES;

    private static final byte[] FRAGMENT_FLAG =
            WatchResponse.newBuilder().setFragment(true).build().toByteArray();

    private final byte[] header;
    private final byte[] events;
    private final long[] revisions;

    /// The offset of each event in `events`, followed by the length of that array.
    private final int[] offsets;

    /// @param upstreamEvents at least one event
    HeapBatch(ResponseHeader upstreamHeader, List<Event> upstreamEvents, Namespace namespace) {
        var mappedEvents = upstreamEvents.stream().map(namespace::removePrefix).toList();
        header = WatchResponse.newBuilder().setHeader(upstreamHeader).build().toByteArray();
        events = WatchResponse.newBuilder().addAllEvents(mappedEvents).build().toByteArray();
        revisions = new long[mappedEvents.size()];
        offsets = new int[mappedEvents.size() + 1];
        for (int i = 0; i < mappedEvents.size(); i++) {
            revisions[i] = mappedEvents.get(i).getKv().getModRevision();
            offsets[i + 1] = offsets[i]
                    + CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, mappedEvents.get(i));
        }
    }

    @Override
    public long firstRevision() {
        return revisions[0];
    }

    @Override
    public long lastRevision() {
        return revisions[revisions.length - 1];
    }

    @Override
    public long heapBytes() {
        return OVERHEAD_BYTES + events.length + (long) INDEX_BYTES_PER_EVENT * revisions.length;
    }

    @Override
    public int count() {
        return revisions.length;
    }

    /// Writes the events from a revision on, as one response or as fragments of at most `maxBytes` each.
    ///
    /// @param fromRevision at most [#lastRevision]
    /// @param watchId the encoded `watch_id` field
    void writeTo(MessageFramer out, long fromRevision, byte[] watchId, int maxBytes) {
        int first = 0;
        while (revisions[first] < fromRevision) {
            first++;
        }
        while (first < revisions.length) {
            int end = revisions.length;
            int maxEventBytes = maxBytes - header.length - watchId.length - FRAGMENT_FLAG.length;
            if (offsets[end] - offsets[first] > maxEventBytes) {
                end = first + 1;
                while (end < revisions.length && offsets[end + 1] - offsets[first] <= maxEventBytes) {
                    end++;
                }
            }
            int length = offsets[end] - offsets[first];
            int fragmentFlagBytes = end < revisions.length ? FRAGMENT_FLAG.length : 0;
            out.begin(header.length + watchId.length + fragmentFlagBytes + length);
            out.write(header, 0, header.length);
            out.write(watchId, 0, watchId.length);
            out.write(FRAGMENT_FLAG, 0, fragmentFlagBytes);
            out.write(events, offsets[first], length);
            first = end;
        }
    }
}
