package dev.cetera.usage;

import com.google.protobuf.ByteString;

/// Cuts keys to the prefix under which they are reported. Immutable.
///
/// @param depth the number of path segments to keep: `/registry/pods/` has two
public record Prefixes(int depth) {
    /// The longest prefix, which bounds the memory of the reports.
    static final int MAX_BYTES = 128;

    /// Returns the key up to the slash that ends its segment number `depth`, or up to its last slash if it has fewer.
    /// The result may share the key's memory.
    ByteString of(ByteString key) {
        int end = Math.min(key.size(), MAX_BYTES);
        int length = end > 0 && key.byteAt(0) == '/' ? 1 : 0;
        for (int i = 1, segments = 0; i < end && segments < depth; i++) {
            if (key.byteAt(i) == '/') {
                length = i + 1;
                segments++;
            }
        }
        return key.substring(0, length);
    }

    /// Returns a copy that does not retain the key.
    static ByteString copy(ByteString prefix) {
        return ByteString.copyFrom(prefix.asReadOnlyByteBuffer());
    }
}
