package dev.cetera.ctl.backup.store;

import dev.cetera.disk.Disk;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Named objects, each of which appears whole or not at all, and is durable when its write returns. A write that
/// throws may still have happened. Thread-safe.
public interface ObjectStore extends Closeable {
    /// Writes an object's bytes. The object is not stored if this throws.
    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /// Bytes that can be read any number of times.
    record Source(long size, Supplier<InputStream> stream) {
        public static Source of(byte[] bytes, int length) {
            return new Source(length, () -> new ByteArrayInputStream(bytes, 0, length));
        }
    }

    /// Whether a location is an `s3://` URL.
    static boolean isRemote(String location) {
        return location.startsWith("s3://");
    }

    /// Opens a directory or `s3://BUCKET/PREFIX`, without accessing it yet.
    ///
    /// @throws IllegalArgumentException if the URL or a variable is invalid
    static ObjectStore forLocation(String location, Map<String, String> environment) throws IOException {
        return isRemote(location)
                ? S3Store.open(location, environment)
                : new DirectoryStore(Disk.real(), Path.of(location));
    }

    /// Returns the directory or URL, without a trailing slash.
    String location();

    /// Returns what distinguishes this store from others with the same [#location]; empty for a directory.
    default String endpoint() {
        return "";
    }

    /// Returns the sorted names that start with `prefix` and are greater than `startAfter`.
    List<String> list(String prefix, String startAfter) throws IOException;

    /// Reads an object.
    ///
    /// @throws NoSuchFileException if there is none
    InputStream read(String name) throws IOException;

    /// Returns the first `length` bytes of an object, or fewer if it is shorter.
    ///
    /// @throws NoSuchFileException if there is none
    byte[] readStart(String name, int length) throws IOException;

    /// Writes an object of up to 5 GiB unless the name exists, and returns whether it did. Of concurrent calls for one
    /// name at most one writes. The result is also false if an internal retry finds the call's own object.
    boolean create(String name, Source source) throws IOException;

    /// Writes or replaces an object of any size.
    ///
    /// @param expectedSize within 10% of the size, or greater
    void put(String name, long expectedSize, Content content) throws IOException;

    /// Deletes an object if it exists.
    void delete(String name) throws IOException;

    /// Frees the space of unfinished writes to names with this prefix. A write that is still running fails.
    void removeUnfinished(String prefix) throws IOException;
}
