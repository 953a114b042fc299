package dev.cetera.raft;

import java.util.Arrays;

/// The unacknowledged appends to one peer, in order, each identified by its last index. Confined to its [Raft].
final class Inflights {
    private static final int FIRST_CAPACITY = 8;

    private final int limit;
    private long[] ends;
    private int head;
    private int count;

    Inflights(int limit) {
        this.limit = limit;
        ends = new long[Math.min(limit, FIRST_CAPACITY)];
    }

    boolean isFull() {
        return count == limit;
    }

    void add(long end) {
        if (isFull()) {
            throw new IllegalStateException("more than " + limit + " appends in flight");
        }
        if (count == ends.length) {
            var wider = new long[Math.min(limit, ends.length * 2)];
            for (int i = 0; i < count; i++) {
                wider[i] = ends[(head + i) % ends.length];
            }
            ends = wider;
            head = 0;
        }
        ends[(head + count) % ends.length] = end;
        count++;
    }

    /// Frees the appends whose last index is at most `index`.
    void freeTo(long index) {
        while (count > 0 && ends[head] <= index) {
            freeFirst();
        }
    }

    /// Frees the oldest append. This unblocks a live peer whose acknowledgments may have been lost.
    void freeFirst() {
        head = (head + 1) % ends.length;
        count--;
    }

    @Override
    public String toString() {
        var list = new long[count];
        Arrays.setAll(list, i -> ends[(head + i) % ends.length]);
        return Arrays.toString(list);
    }
}
