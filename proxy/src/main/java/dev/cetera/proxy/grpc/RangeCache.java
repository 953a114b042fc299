package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.proxy.grpc.call.Payload;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Caches responses to serializable range requests, keyed by credentials and request.
///
/// An entry is reserved before its request is sent and filled by the response, so a write that completes in between
/// invalidates it too. The proxy cannot see writes and permission changes that bypass it; [#MAX_AGE] bounds the
/// resulting staleness. Thread-safe.
final class RangeCache {
    /// The lifetime of an entry, measured from when its request was sent.
    static final Duration MAX_AGE = Duration.ofSeconds(1);

    static final int MAX_ENTRIES = 2048;

    private static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    private record Key(Credentials caller, RangeRequest request) {}

    /// A cache entry. Guarded by the cache's lock.
    static final class Entry {
        private final Key key;
        private final long sentNanos;
        private long bytes;
        private @Nullable Payload response;

        private Entry(Key key, long sentNanos) {
            this.key = key;
            this.sentNanos = sentNanos;
        }
    }

    private final long maxBytes;
    private final LongSupplier nanoTime;

    /// Oldest first.
    private final SequencedMap<Key, Entry> entries = new LinkedHashMap<>();

    private long bytes;

    RangeCache(long maxBytes, LongSupplier nanoTime) {
        this.maxBytes = maxBytes;
        this.nanoTime = nanoTime;
    }

    synchronized @Nullable Payload get(Credentials caller, RangeRequest request) {
        evict();
        var entry = entries.get(new Key(caller, request));
        return entry == null ? null : entry.response;
    }

    /// Returns the entry to [#fill] with the response to a request that is about to be sent, or null if an earlier
    /// request has reserved it.
    synchronized @Nullable Entry reserve(Credentials caller, RangeRequest request) {
        var entry = new Entry(new Key(caller, request), nanoTime.getAsLong());
        if (entries.putIfAbsent(entry.key, entry) != null) {
            return null;
        }
        grow(entry, request.getSerializedSize());
        return entry;
    }

    /// Stores a response, unless the entry has been invalidated.
    ///
    /// @param response null if the request failed
    synchronized void fill(Entry entry, @Nullable Payload response) {
        if (entries.get(entry.key) != entry) {
            return;
        }
        if (response == null || response.size() > maxBytes / 4) {
            bytes -= entries.remove(entry.key).bytes;
        } else {
            entry.response = response;
            grow(entry, response.size());
        }
    }

    private void grow(Entry entry, long extraBytes) {
        entry.bytes += extraBytes;
        bytes += extraBytes;
        evict();
    }

    private void evict() {
        long now = nanoTime.getAsLong();
        while (!entries.isEmpty()
                && (entries.size() > MAX_ENTRIES
                        || bytes > maxBytes
                        || now - entries.firstEntry().getValue().sentNanos >= MAX_AGE.toNanos())) {
            bytes -= entries.pollFirstEntry().getValue().bytes;
        }
    }

    /// Drops the entries whose range overlaps the given one, for all callers.
    synchronized void invalidate(ByteString key, ByteString end) {
        drop(cached ->
                isBeforeEnd(cached.getKey(), key, end) && isBeforeEnd(key, cached.getKey(), cached.getRangeEnd()));
    }

    private static boolean isBeforeEnd(ByteString candidate, ByteString key, ByteString end) {
        return end.isEmpty()
                ? KEY_ORDER.compare(candidate, key) <= 0
                : end.equals(Namespace.UNBOUNDED) || KEY_ORDER.compare(candidate, end) < 0;
    }

    synchronized void clear() {
        drop(_ -> true);
    }

    private void drop(Predicate<RangeRequest> isAffected) {
        evict();
        for (var iterator = entries.values().iterator(); iterator.hasNext(); ) {
            var entry = iterator.next();
            if (isAffected.test(entry.key.request())) {
                bytes -= entry.bytes;
                iterator.remove();
            }
        }
    }

    synchronized int size() {
        evict();
        return entries.size();
    }
}
