package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.snapshot.ScratchFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Changes in key order, kept outside the heap. Confined to one thread.
public final class Changes implements Closeable {
    static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    /// Receives changes in key order.
    public interface Visitor {
        void accept(Change change) throws IOException;
    }

    private final ScratchFile records;
    private boolean isEmpty = true;

    /// Creates an empty list.
    ///
    /// @param scratch a directory for temporary files
    Changes(Path scratch) {
        this.records = new ScratchFile(scratch);
    }

    void add(Change change) throws IOException {
        var _ = records.add(change.toBytes());
        isEmpty = false;
    }

    public boolean isEmpty() {
        return isEmpty;
    }

    public void forEach(Visitor visitor) throws IOException {
        records.forEach(record -> visitor.accept(Change.parse(record)));
    }

    Cursor cursor() throws IOException {
        var cursor = new Cursor();
        cursor.advance();
        return cursor;
    }

    @Override
    public void close() throws IOException {
        records.close();
    }

    /// A position in the list, from which it is merged with other keys in their order.
    final class Cursor {
        private final ScratchFile.Reader reader = records.reader();
        private @Nullable Change next;

        /// Moves past `key`, and returns its change if it has one.
        ///
        /// @param key null for the end of the list
        /// @param skipped receives the changes before the key
        @Nullable
        Change seek(@Nullable ByteString key, Visitor skipped) throws IOException {
            while (next != null && (key == null || KEY_ORDER.compare(next.key(), key) < 0)) {
                skipped.accept(next);
                advance();
            }
            var match = next;
            if (match == null || !match.key().equals(key)) {
                return null;
            }
            advance();
            return match;
        }

        private void advance() throws IOException {
            var record = reader.next();
            next = record == null ? null : Change.parse(record);
        }
    }
}
