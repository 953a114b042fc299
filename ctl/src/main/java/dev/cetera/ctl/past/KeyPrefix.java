package dev.cetera.ctl.past;

/// Cuts keys to the prefix under which their size is reported. Immutable.
///
/// @param start the length of a prefix that all keys share, after which segments are counted
/// @param depth the number of segments to keep: `/registry/pods/` has two
public record KeyPrefix(int start, int depth) {
    public static final KeyPrefix DEFAULT = new KeyPrefix(0, 2);

    private static final int MAX_BYTES_PER_SEGMENT = 64;

    /// Returns the length of a key's prefix. It ends with the `/` or `:` of segment number `depth`, or with the last
    /// one if there are fewer. A key without a separator is cut before its trailing digits.
    public int lengthIn(byte[] key) {
        int length = Math.min(key.length, start + depth * MAX_BYTES_PER_SEGMENT);
        int end = 0;
        int separators = 0;
        for (int i = start + 1; i < length && separators < depth; i++) {
            if (key[i] == '/' || key[i] == ':') {
                end = i + 1;
                separators++;
            }
        }
        if (end == 0) {
            end = length;
            while (end > Math.max(1, start) && key[end - 1] >= '0' && key[end - 1] <= '9') {
                end--;
            }
        }
        return end;
    }
}
