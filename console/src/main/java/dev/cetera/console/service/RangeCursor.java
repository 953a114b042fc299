package dev.cetera.console.service;

import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import java.util.Arrays;

/// Reads the keys of a prefix that are in a [KeyScope], in order, one batch at a time.
///
/// etcd visits every index entry of a requested range, whatever the limit, so paging to the end of a large prefix takes
/// quadratic time. The cursor therefore ends each range where the first `depth` bytes of its position end. It raises
/// `depth` when a range holds many keys, and lowers it when one is exhausted. Confined to one thread.
final class RangeCursor {
    private static final int WIDE_RANGE_KEYS = 20_000;

    private final KV kv;
    private final KeyScope scope;
    private final Key prefix;
    private Key position;
    private int depth;
    private int depthStep = 1;
    private boolean done;

    /// Starts at `from`, or at the start of the prefix if that is later.
    RangeCursor(KV kv, KeyScope scope, Key prefix, Key from) {
        this.kv = kv;
        this.scope = scope;
        this.prefix = prefix;
        this.position = scope.require(prefix).getFirst().key();
        this.depth = prefix.length();
        if (from.compareTo(position) > 0) {
            seek(from);
        }
    }

    boolean isDone() {
        return done;
    }

    /// Returns the smallest key that has not been read or skipped.
    Key position() {
        return position;
    }

    /// Reads the next batch, which may be empty even if more keys follow.
    GetResponse next(GetOption option) {
        var window = truncate(position, depth);
        var range = scope.clip(KeyRange.between(position, window.prefixEnd())).getFirst();
        var response = kv.get(range, option);
        if (response.more()) {
            var lastKey = response.kvs().getLast().key();
            seek(lastKey.next());
            depthStep = 1;
            if (response.count() > WIDE_RANGE_KEYS) {
                int commonPrefixLength =
                        Arrays.mismatch(response.kvs().getFirst().key().bytes(), lastKey.bytes());
                depth = Math.min(lastKey.length(), Math.max(depth + 1, commonPrefixLength - 1));
            }
        } else {
            skipPast(range);
            depthStep = response.kvs().isEmpty() ? Math.min(2 * depthStep, 1 << 20) : 1;
            depth = Math.max(prefix.length(), Math.min(depth, position.length()) - depthStep);
        }
        return response;
    }

    /// Moves past all keys that start with `skippedPrefix`.
    void skip(Key skippedPrefix) {
        skipPast(KeyRange.prefix(skippedPrefix));
    }

    private void skipPast(KeyRange range) {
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

    /// Returns at most the first `length` bytes of `key`.
    static Key truncate(Key key, int length) {
        return length >= key.length() ? key : Key.of(key.buffer().slice(0, length));
    }

    /// Returns `key` up to and including its first slash at or after `offset`, or all of it if there is none.
    static Key truncateAfterSlash(Key key, int offset) {
        var bytes = key.buffer().slice();
        for (int i = offset; i < key.length(); i++) {
            if (bytes.get(i) == '/') {
                return truncate(key, i + 1);
            }
        }
        return key;
    }

    /// Returns whether `key` ends with a slash.
    static boolean endsWithSlash(Key key) {
        return !key.isEmpty() && key.buffer().slice().get(key.length() - 1) == '/';
    }
}
