package dev.cetera.watch;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The encoded events of one response, in order. One instance is shared by all watchers that receive the same events.
/// Immutable.
public final class Events {
    /// Arrays of at least this length are shared among recipients instead of copied: an event may have thousands of
    /// watchers, and unsent responses stay in memory.
    public static final int SHARED_BYTES = 16 << 10;

    static final Events NONE = new Events(List.of());

    private final List<EncodedEvent> events;
    private final long size;
    private final long firstRevisionSize;

    /// The arrays that [#writeTo] writes for a large response. Created lazily; a race creates equal copies.
    private volatile @Nullable List<byte[]> joinedArrays;

    /// The result of [#split], cached in the same way.
    private volatile @Nullable List<Events> parts;

    /// The result of [#firstKey], cached in the same way.
    private volatile byte @Nullable [] firstKey;

    Events(List<EncodedEvent> events) {
        this.events = List.copyOf(events);
        long sum = 0;
        long firstRevisionSum = 0;
        for (var event : this.events) {
            sum += event.size();
            if (event.revision == this.events.getFirst().revision) {
                firstRevisionSum = sum;
            }
        }
        this.size = sum;
        this.firstRevisionSize = firstRevisionSum;
    }

    /// Returns the events of several parts, in order.
    public static Events concat(List<Events> parts) {
        return new Events(parts.stream().flatMap(part -> part.events.stream()).toList());
    }

    public int count() {
        return events.size();
    }

    public boolean isEmpty() {
        return events.isEmpty();
    }

    long lastRevision() {
        return events.getLast().revision;
    }

    /// Returns the key of the first event, which the caller must not modify.
    public byte[] firstKey() {
        var key = firstKey;
        if (key == null) {
            key = events.getFirst().key();
            firstKey = key;
        }
        return key;
    }

    /// Returns the size of the encoded `events` fields in bytes.
    public long size() {
        return size;
    }

    long firstRevisionSize() {
        return firstRevisionSize;
    }

    /// Returns as many whole revisions from the start as fit in a size, which may be none.
    Events prefix(long maxBytes) {
        int end = 0;
        long bytes = 0;
        for (int i = 0; i < events.size() && bytes + events.get(i).size() <= maxBytes; i++) {
            bytes += events.get(i).size();
            if (i + 1 == events.size() || events.get(i + 1).revision != events.get(i).revision) {
                end = i + 1;
            }
        }
        return end == 0 ? NONE : new Events(events.subList(0, end));
    }

    /// Returns the events that follow the first `count`.
    Events skip(int count) {
        return new Events(events.subList(count, events.size()));
    }

    /// Writes the repeated field `events` of a `WatchResponse`. A large response is written almost entirely in
    /// arrays of at least [#SHARED_BYTES], even if each event is small. The arrays are immutable and are the same
    /// on every call.
    public void writeTo(OutputStream out) throws IOException {
        if (size < SHARED_BYTES) {
            for (var event : events) {
                event.writeTo(out);
            }
        } else {
            for (var array : joinedArrays()) {
                out.write(array);
            }
        }
    }

    private List<byte[]> joinedArrays() throws IOException {
        var result = joinedArrays;
        if (result == null) {
            var joiner = new Joiner();
            for (var event : events) {
                event.writeTo(joiner);
            }
            result = joiner.finish();
            joinedArrays = result;
        }
        return result;
    }

    /// Splits the events into fragments below `limit` bytes each, but with at least one event per fragment.
    ///
    /// @param limit must be the same on every call, because the result is cached
    List<Events> split(long limit) {
        var result = parts;
        if (result == null) {
            result = computeFragments(limit);
            parts = result;
        }
        return result;
    }

    private List<Events> computeFragments(long limit) {
        var parts = new ArrayList<Events>();
        var part = new ArrayList<EncodedEvent>();
        long bytes = 0;
        for (var event : events) {
            if (!part.isEmpty() && bytes + event.size() >= limit) {
                parts.add(new Events(part));
                part.clear();
                bytes = 0;
            }
            part.add(event);
            bytes += event.size();
        }
        parts.add(new Events(part));
        return parts;
    }

    /// Passes large arrays through and concatenates small ones. Not thread-safe.
    private static final class Joiner extends OutputStream {
        /// The target size of a concatenated array.
        private static final int JOINED_BYTES = 64 << 10;

        private final List<byte[]> arrays = new ArrayList<>();
        private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();

        @Override
        public void write(int b) {
            buffer.write(b);
        }

        @Override
        public void write(byte[] source, int offset, int length) {
            if (length >= SHARED_BYTES && length == source.length) {
                flushBuffer();
                arrays.add(source);
                return;
            }
            buffer.write(source, offset, length);
            if (buffer.size() >= JOINED_BYTES) {
                flushBuffer();
            }
        }

        private void flushBuffer() {
            if (buffer.size() > 0) {
                arrays.add(buffer.toByteArray());
                buffer.reset();
            }
        }

        List<byte[]> finish() {
            flushBuffer();
            return arrays;
        }
    }
}
