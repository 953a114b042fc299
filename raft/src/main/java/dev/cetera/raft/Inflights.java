package dev.cetera.raft;

import java.util.Arrays;

/// The unacknowledged appends to one peer, in order, each identified by its last index. Confined to its [Raft].
final class Inflights {
    private static final int INITIAL_CAPACITY = 8;

    private final int limit;
    private long[] lastIndexes;
    private int head;
    private int count;

    Inflights(int limit) {
        this.limit = limit;
        lastIndexes = new long[Math.min(limit, INITIAL_CAPACITY)];
    }

    boolean isFull() {
        return count == limit;
    }

    int count() {
        return count;
    }

    void add(long lastIndex) {
        if (isFull()) {
            throw new IllegalStateException("more than " + limit + " appends in flight");
        }
        if (count == lastIndexes.length) {
            var grown = new long[Math.min(limit, lastIndexes.length * 2)];
            for (int i = 0; i < count; i++) {
                grown[i] = lastIndexes[(head + i) % lastIndexes.length];
            }
            lastIndexes = grown;
            head = 0;
        }
        lastIndexes[(head + count) % lastIndexes.length] = lastIndex;
        count++;
    }

    /// Frees the appends whose last index is at most `index`.
    void freeTo(long index) {
        while (count > 0 && lastIndexes[head] <= index) {
            freeFirst();
        }
    }

    /// Frees the oldest append. This unblocks a live peer whose acknowledgments may have been lost.
    void freeFirst() {
        head = (head + 1) % lastIndexes.length;
        count--;
    }

    @Override
    public String toString() {
        var list = new long[count];
        Arrays.setAll(list, i -> lastIndexes[(head + i) % lastIndexes.length]);
        return Arrays.toString(list);
    }
}
