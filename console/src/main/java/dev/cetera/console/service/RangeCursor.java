package dev.cetera.console.service;

import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;

/// Reads the keys of a prefix that are in a [KeyScope], in order, one batch at a time. Confined to one thread.
final class RangeCursor {
    private final KV kv;
    private final PrefixWindows windows;

    /// Starts at `from`, or at the start of the prefix if that is later.
    RangeCursor(KV kv, KeyScope scope, Key prefix, Key from) {
        this.kv = kv;
        this.windows = new PrefixWindows(scope, prefix, from);
    }

    boolean isDone() {
        return windows.isDone();
    }

    /// Returns the smallest key that has not been read or skipped.
    Key position() {
        return windows.position();
    }

    /// Reads the next batch, which may be empty even if more keys follow.
    GetResponse next(GetOption option) {
        var response = kv.get(windows.range(), option);
        if (response.more()) {
            windows.readPart(
                    response.kvs().getFirst().key(), response.kvs().getLast().key(), response.count());
        } else {
            windows.readAll(response.kvs().size());
        }
        return response;
    }

    /// Moves past all keys that start with `skippedPrefix`.
    void skip(Key skippedPrefix) {
        windows.skipPast(KeyRange.prefix(skippedPrefix));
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
