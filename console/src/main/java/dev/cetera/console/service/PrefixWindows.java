package dev.cetera.console.service;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import java.util.Arrays;

/// Chooses the ranges in which to read a prefix page by page.
///
/// etcd visits every index entry of a requested range, whatever the limit, so paging to the end of a large prefix takes
/// quadratic time. Each range therefore ends where the first `depth` bytes of its start end. `depth` rises when a range
/// holds many keys, and falls when one is exhausted. Confined to one thread.
public final class PrefixWindows {
    private static final int WIDE_RANGE_KEYS = 20_000;

    private final KeyScope scope;
    private final Key prefix;
    private Key position;
    private int depth;
    private int depthStep = 1;
    private boolean done;

    public PrefixWindows(Key prefix) {
        this(KeyScope.ALL, prefix, Key.EMPTY);
    }

    /// Covers the keys of `scope`, from `from` or from the start of the prefix if that is later.
    PrefixWindows(KeyScope scope, Key prefix, Key from) {
        this.scope = scope;
        this.prefix = prefix;
        this.position = scope.require(prefix).getFirst().key();
        this.depth = prefix.length();
        if (from.compareTo(position) > 0) {
            seek(from);
        }
    }

    public boolean isDone() {
        return done;
    }

    /// Returns the range to read next. It starts at the smallest key that has not been read or skipped.
    public KeyRange range() {
        var window = RangeCursor.truncate(position, depth);
        return scope.clip(KeyRange.between(position, window.prefixEnd())).getFirst();
    }

    Key position() {
        return position;
    }

    /// Moves on after a page that did not reach the end of its range.
    ///
    /// @param rangeKeys the number of keys in the whole range
    public void readPart(Key firstKey, Key lastKey, long rangeKeys) {
        seek(lastKey.next());
        depthStep = 1;
        if (rangeKeys > WIDE_RANGE_KEYS) {
            int commonPrefixLength = Arrays.mismatch(firstKey.bytes(), lastKey.bytes());
            depth = Math.min(lastKey.length(), Math.max(depth + 1, commonPrefixLength - 1));
        }
    }

    /// Moves on after a page that held all keys of its range.
    public void readAll(long rangeKeys) {
        skipPast(range());
        depthStep = rangeKeys == 0 ? Math.min(2 * depthStep, 1 << 20) : 1;
        depth = Math.max(prefix.length(), Math.min(depth, position.length()) - depthStep);
    }

    void skipPast(KeyRange range) {
        if (range.isOpen()) {
            done = true;
        } else if (range.end().compareTo(position) > 0) {
            seek(range.end());
        }
    }

    /// Moves to the first key of the scope at or after `key`.
    private void seek(Key key) {
        var remainingRanges = scope.clip(KeyRange.from(key));
        position = remainingRanges.isEmpty() ? key : remainingRanges.getFirst().key();
        done = remainingRanges.isEmpty() || !position.startsWith(prefix);
    }
}
