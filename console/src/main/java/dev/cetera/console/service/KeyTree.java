package dev.cetera.console.service;

import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.console.value.ByteText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Lists the keys and folders directly under a prefix, one page at a time. It skips the contents of folders and reads
/// no values, so only the member's cost of counting a folder grows with the store. Thread-safe.
public final class KeyTree {
    private static final int PAGE_ENTRIES = 200;
    /// The time limit for a page, after which a partial page is returned.
    private static final Duration PAGE_TIME = Duration.ofMillis(500);

    private final KV kv;
    private final KeyScope scope;

    /// A key, or a folder: a prefix that ends with a slash.
    ///
    /// @param keys the number of keys in a folder; 0 for a key
    public record Entry(String key, long keys) {}

    /// A page of entries.
    ///
    /// @param next where the next page starts; null after the last one
    public record Page(List<Entry> entries, @Nullable String next) {}

    /// The number of keys with a prefix, at a revision.
    public record Count(long keys, long revision) {}

    /// Creates a view of all keys, in which a range that the user may read only in part is refused.
    public KeyTree(KV kv) {
        this(kv, KeyScope.ALL);
    }

    /// Creates a view of the keys in `scope`.
    public KeyTree(KV kv, KeyScope scope) {
        this.kv = kv;
        this.scope = scope;
    }

    /// Lists the entries starting at `from`, as of `revision` (0 for the current revision).
    public Page list(Key prefix, Key from, long revision) {
        long deadline = System.nanoTime() + PAGE_TIME.toNanos();
        var cursor = new RangeCursor(kv, scope, prefix, from);
        var entries = new ArrayList<Entry>();
        long readRevision = revision;
        int limit = PAGE_ENTRIES;
        while (!cursor.isDone()
                && entries.size() < PAGE_ENTRIES
                && (entries.isEmpty() || System.nanoTime() - deadline < 0)) {
            var batch = cursor.next(
                    GetOption.DEFAULTS.withRevision(readRevision).withKeysOnly().withLimit(limit));
            readRevision = readRevision == 0 ? batch.header().revision() : readRevision;
            SequencedMap<Key, Long> children = new TreeMap<>();
            for (var keyValue : batch.kvs()) {
                var child = RangeCursor.truncateAfterSlash(keyValue.key(), prefix.length());
                boolean isFolder = child.length() > prefix.length() && RangeCursor.endsWithSlash(child);
                children.merge(child, isFolder ? 1L : 0L, Long::sum);
            }
            var lastChild = children.lastEntry();
            if (lastChild != null
                    && lastChild.getValue() > 0
                    && cursor.position().startsWith(lastChild.getKey())) {
                long keys = count(lastChild.getKey(), readRevision).keys();
                children.put(lastChild.getKey(), keys);
                cursor.skip(lastChild.getKey());
                // A large folder is probably followed by another one, for which only the first key is needed.
                limit = keys >= PAGE_ENTRIES ? 1 : PAGE_ENTRIES;
            } else if (lastChild != null) {
                limit = PAGE_ENTRIES;
            }
            children.forEach((child, keys) -> entries.add(new Entry(ByteText.of(child), keys)));
        }
        return new Page(entries, cursor.isDone() ? null : ByteText.of(cursor.position()));
    }

    /// Counts the keys with a prefix as of `revision` (0 for the current revision).
    public Count count(Key prefix, long revision) {
        long keys = 0;
        long readRevision = revision;
        for (var range : scope.require(prefix)) {
            var response =
                    kv.get(range, GetOption.DEFAULTS.withRevision(readRevision).withCountOnly());
            keys += response.count();
            readRevision = readRevision == 0 ? response.header().revision() : readRevision;
        }
        return new Count(keys, readRevision);
    }
}
