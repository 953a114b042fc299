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

    private final List<EncodedEvent> list;
    private final long size;

    /// The arrays that [#writeTo] writes for a large response. Created lazily; a race creates equal copies.
    private volatile @Nullable List<byte[]> joined;

    /// The result of [#split], cached in the same way.
    private volatile @Nullable List<Events> parts;

    /// The result of [#firstKey], cached in the same way.
    private volatile byte @Nullable [] firstKey;

    Events(List<EncodedEvent> list) {
        this.list = List.copyOf(list);
        long sum = 0;
        for (var event : this.list) {
            sum += event.size();
        }
        this.size = sum;
    }

    /// Returns the events of several parts, in order.
    public static Events concat(List<Events> parts) {
        return new Events(parts.stream().flatMap(part -> part.list.stream()).toList());
    }

    public int count() {
        return list.size();
    }

    public boolean isEmpty() {
        return list.isEmpty();
    }

    /// Returns the key of the first event, which the caller must not modify.
    public byte[] firstKey() {
        var key = firstKey;
        if (key == null) {
            key = list.getFirst().key();
            firstKey = key;
        }
        return key;
    }

    /// Returns the size of the encoded `events` fields in bytes.
    public long size() {
        return size;
    }

    /// Writes the repeated field `events` of a `WatchResponse`. A large response is written almost entirely in
    /// arrays of at least [#SHARED_BYTES], even if each event is small. The arrays are immutable and are the same
    /// on every call.
    public void writeTo(OutputStream out) throws IOException {
        if (size < SHARED_BYTES) {
            for (var event : list) {
                event.writeTo(out);
            }
        } else {
            for (var array : joined()) {
                out.write(array);
            }
        }
    }

    private List<byte[]> joined() throws IOException {
        var result = joined;
        if (result == null) {
            var joiner = new Joiner();
            for (var event : list) {
                event.writeTo(joiner);
            }
            result = joiner.take();
            joined = result;
        }
        return result;
    }

    /// Splits the events into fragments below `limit` bytes each, but with at least one event per fragment.
    ///
    /// @param limit must be the same on every call, because the result is cached
    List<Events> split(long limit) {
        var result = parts;
        if (result == null) {
            result = divide(limit);
            parts = result;
        }
        return result;
    }

    private List<Events> divide(long limit) {
        var parts = new ArrayList<Events>();
        var part = new ArrayList<EncodedEvent>();
        long bytes = 0;
        for (var event : list) {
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
        private final ByteArrayOutputStream small = new ByteArrayOutputStream();

        @Override
        public void write(int one) {
            small.write(one);
        }

        @Override
        public void write(byte[] from, int first, int length) {
            if (length >= SHARED_BYTES && length == from.length) {
                join();
                arrays.add(from);
                return;
            }
            small.write(from, first, length);
            if (small.size() >= JOINED_BYTES) {
                join();
            }
        }

        private void join() {
            if (small.size() > 0) {
                arrays.add(small.toByteArray());
                small.reset();
            }
        }

        List<byte[]> take() {
            join();
            return arrays;
        }
    }
}
