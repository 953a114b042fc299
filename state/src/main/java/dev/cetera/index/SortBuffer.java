package dev.cetera.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Collects entries in any order, and writes them in index order. Confined to one thread at a time.
final class SortBuffer {
    /// The heap usage of an entry beyond its key.
    private static final int ENTRY_BYTES = 104;

    private record Entry(byte[] key, KeyVersion version) {}

    private final List<Entry> entries = new ArrayList<>();
    private long bytes;

    void add(byte[] key, KeyVersion version) {
        entries.add(new Entry(key, version));
        bytes += key.length + ENTRY_BYTES;
    }

    long bytes() {
        return bytes;
    }

    void writeTo(IndexDirectory.NewRun output) throws IOException {
        entries.sort(SortBuffer::compare);
        for (var entry : entries) {
            output.add(EntryKey.of(entry.key), entry.version);
        }
    }

    private static int compare(Entry a, Entry b) {
        int order = Arrays.compareUnsigned(a.key, b.key);
        return order != 0
                ? order
                : KeyVersion.compareRevisions(a.version.main(), a.version.sub(), b.version.main(), b.version.sub());
    }
}
