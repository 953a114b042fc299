package dev.cetera.bolt;

import dev.cetera.bolt.Freelist.PageRange;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntConsumer;

/// A sparse bitmap of page IDs, whose memory follows its contents and not the size of the file. Not thread-safe.
final class PageSet {
    private final Map<Integer, Long> words = new HashMap<>();
    private long size;

    void add(int page) {
        addWord(page / Long.SIZE, 1L << page);
    }

    void add(PageRange range) {
        for (int i = 0; i < range.pageCount(); i++) {
            add((int) range.firstPageId() + i);
        }
    }

    void addAll(PageSet other) {
        other.words.forEach(this::addWord);
    }

    private void addWord(int index, long bits) {
        long before = words.getOrDefault(index, 0L);
        words.put(index, before | bits);
        size += Long.bitCount(bits & ~before);
    }

    boolean contains(int page) {
        return (words.getOrDefault(page / Long.SIZE, 0L) & (1L << page)) != 0;
    }

    long size() {
        return size;
    }

    /// Visits the pages in no particular order.
    void forEach(IntConsumer visitor) {
        words.forEach((index, word) -> {
            for (long bits = word; bits != 0; bits &= bits - 1) {
                visitor.accept(index * Long.SIZE + Long.numberOfTrailingZeros(bits));
            }
        });
    }
}
