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

    private static final byte[] FRAGMENT =
            WatchResponse.newBuilder().setFragment(true).build().toByteArray();

    private final byte[] header;
    private final byte[] events;
    private final long[] revisions;

    /// The offset of each event in `events`, followed by the length of that array.
    private final int[] offsets;

    /// @param received at least one event
    HeapBatch(ResponseHeader upstreamHeader, List<Event> received, Namespace namespace) {
        var all = received.stream().map(namespace::remove).toList();
        header = WatchResponse.newBuilder().setHeader(upstreamHeader).build().toByteArray();
        events = WatchResponse.newBuilder().addAllEvents(all).build().toByteArray();
        revisions = new long[all.size()];
        offsets = new int[all.size() + 1];
        for (int i = 0; i < all.size(); i++) {
            revisions[i] = all.get(i).getKv().getModRevision();
            offsets[i + 1] =
                    offsets[i] + CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, all.get(i));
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
    /// @param from at most [#lastRevision]
    /// @param watchId the encoded `watch_id` field
    void writeTo(MessageFramer out, long from, byte[] watchId, int maxBytes) {
        int first = 0;
        while (revisions[first] < from) {
            first++;
        }
        while (first < revisions.length) {
            int end = revisions.length;
            int room = maxBytes - header.length - watchId.length - FRAGMENT.length;
            if (offsets[end] - offsets[first] > room) {
                end = first + 1;
                while (end < revisions.length && offsets[end + 1] - offsets[first] <= room) {
                    end++;
                }
            }
            int length = offsets[end] - offsets[first];
            int flag = end < revisions.length ? FRAGMENT.length : 0;
            out.begin(header.length + watchId.length + flag + length);
            out.write(header, 0, header.length);
            out.write(watchId, 0, watchId.length);
            out.write(FRAGMENT, 0, flag);
            out.write(events, offsets[first], length);
            first = end;
        }
    }
}
