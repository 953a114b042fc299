package dev.cetera.index;

import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Iterates over entries in index order. Confined to one thread at a time.
abstract class EntryCursor {
    private EntryKey key = EntryKey.EMPTY;
    private @Nullable KeyVersion version;

    /// Moves to the first entry at or after a position.
    abstract void seek(byte[] target, long main, int sub) throws IOException;

    abstract void next() throws IOException;

    /// Moves to the newest entry of the first key at or after `target`.
    final void seek(byte[] target) throws IOException {
        seek(target, Long.MAX_VALUE, Integer.MAX_VALUE);
    }

    /// Returns false after the last entry.
    final boolean isValid() {
        return version != null;
    }

    final EntryKey key() {
        return key;
    }

    final KeyVersion version() {
        return Objects.requireNonNull(version);
    }

    final boolean isOn(EntryKey other) throws IOException {
        return version != null && key.isSameAs(other);
    }

    /// Returns whether the cursor is on an entry that precedes a position.
    final boolean isBefore(EntryKey target, long main, int sub) throws IOException {
        if (version == null) {
            return false;
        }
        int order = key.compare(target);
        return order != 0 ? order < 0 : version.isAfter(main, sub);
    }

    final void moveTo(EntryKey newKey, KeyVersion newVersion) {
        key = newKey;
        version = newVersion;
    }

    final void invalidate() {
        version = null;
    }
}
