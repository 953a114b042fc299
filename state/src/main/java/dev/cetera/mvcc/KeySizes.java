package dev.cetera.mvcc;

import dev.cetera.index.KeyCursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads the sizes of live keys from the index alone. A key's size is its length plus that of its value. Thread-safe.
public final class KeySizes {
    /// The size of a key that does not exist. No key is empty, so every other size is positive.
    public static final long ABSENT = 0;

    private final Store store;

    public KeySizes(Store store) {
        this.store = store;
    }

    public long currentSize(byte[] key) throws IOException {
        return store.withView(view -> size(key.length, view.liveAt(key, view.revision())));
    }

    /// Returns the size that a key had before a change. Only a [ChangeListener] may call it, for its revision.
    ///
    /// @param sub the position of the change among those of the revision
    public long sizeBefore(byte[] key, long revision, int sub) throws IOException {
        return store.withView(view ->
                size(key.length, IndexKeys.liveOrNull(view.index().versionBefore(IndexKeys.of(key), revision, sub))));
    }

    /// Starts a scan of the keys with a prefix, at the latest revision.
    public Scan scan(byte[] prefix) throws IOException {
        return new Scan(store.retainView(), prefix);
    }

    private static long size(int keyBytes, @Nullable KeyVersion version) {
        return version == null
                ? ABSENT
                : KeyValue.contentBytes(
                        version.bytes(),
                        keyBytes,
                        version.createRevision(),
                        version.main(),
                        version.version(),
                        version.lease());
    }

    /// Iterates over keys in order. It keeps the index files open until it is closed. Confined to one thread.
    public static final class Scan implements AutoCloseable {
        private final View view;
        private final KeyCursor cursor;

        private Scan(View view, byte[] prefix) {
            this.view = view;
            this.cursor = view.liveKeys(prefix, prefixEnd(prefix), view.revision());
        }

        private static byte @Nullable [] prefixEnd(byte[] prefix) {
            for (int i = prefix.length - 1; i >= 0; i--) {
                if (prefix[i] != (byte) 0xff) {
                    var end = Arrays.copyOf(prefix, i + 1);
                    end[i]++;
                    return end;
                }
            }
            return null;
        }

        public long revision() {
            return view.revision();
        }

        /// Moves to the first or next key. Returns false at the end.
        public boolean next() throws IOException {
            return cursor.next();
        }

        public byte[] key() throws IOException {
            return IndexKeys.stripPrefix(cursor.key(), IndexKeys.KEY_PREFIX_BYTES);
        }

        public long size() {
            return KeySizes.size(cursor.keyLength() - IndexKeys.KEY_PREFIX_BYTES, cursor.version());
        }

        @Override
        public void close() {
            view.index().release();
        }
    }
}
