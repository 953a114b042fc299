package dev.cetera.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;

/// One version of one key, held only as an encoded mvccpb.KeyValue. It is encoded once, when the change is applied; the
/// backend, range responses and watch events all use the same bytes. Immutable.
///
/// Each accessor scans the few preceding fields, which takes nanoseconds and needs no extra memory.
/// ```
/// key 1 bytes | create_revision 2 | mod_revision 3 | version 4 varints | value 5 bytes | lease 6 varint
/// ```
/// Zero and empty fields are omitted. A tombstone record has only a key; a delete event has a key and a mod_revision.
public final class KeyValue {
    private static final int KEY_FIELD = 1;
    private static final int CREATE_REVISION_FIELD = 2;
    private static final int MOD_REVISION_FIELD = 3;
    private static final int VERSION_FIELD = 4;
    private static final int VALUE_FIELD = 5;
    private static final int LEASE_FIELD = 6;
    private static final int WIRE_VARINT = 0;
    private static final int WIRE_BYTES = 2;
    private static final int MAX_VARINT = 10;
    private static final byte[] EMPTY = {};

    private final byte[] encoded;

    private KeyValue(byte[] encoded) {
        this.encoded = encoded;
    }

    /// Wraps the bytes without copying. The caller must not modify them afterward.
    public static KeyValue of(byte[] encoded) {
        return new KeyValue(encoded);
    }

    public static KeyValue put(
            byte[] key, long createRevision, long modRevision, long version, byte[] value, long lease) {
        return put(key, createRevision, modRevision, version, UnsafeByteOperations.unsafeWrap(value), lease);
    }

    public static KeyValue put(
            byte[] key, long createRevision, long modRevision, long version, ByteString value, long lease) {
        var out = new byte
                [encodedBytes(key.length, createRevision, modRevision, version, lease)
                        + repeatedFieldBytes(value.size())];
        var offset = writeBytes(out, 0, KEY_FIELD, key);
        offset = writeVarint(out, offset, CREATE_REVISION_FIELD, createRevision);
        offset = writeVarint(out, offset, MOD_REVISION_FIELD, modRevision);
        offset = writeVarint(out, offset, VERSION_FIELD, version);
        if (!value.isEmpty()) {
            out[offset] = VALUE_FIELD << 3 | WIRE_BYTES;
            offset = writeRaw(out, offset + 1, value.size());
            value.copyTo(out, offset);
            offset += value.size();
        }
        writeVarint(out, offset, LEASE_FIELD, lease);
        return new KeyValue(out);
    }

    /// Returns the encoded size of a key-value without its value.
    public static int encodedBytes(int keyBytes, long createRevision, long modRevision, long version, long lease) {
        return repeatedFieldBytes(keyBytes)
                + varintFieldSize(createRevision)
                + varintFieldSize(modRevision)
                + varintFieldSize(version)
                + varintFieldSize(lease);
    }

    /// Returns the backend record for a deletion.
    public static KeyValue tombstone(byte[] key) {
        return put(key, 0, 0, 0, EMPTY, 0);
    }

    /// Returns the key-value of a delete event.
    public static KeyValue deleteEvent(byte[] key, long modRevision) {
        return put(key, 0, modRevision, 0, EMPTY, 0);
    }

    /// Returns the canonical encoding without copying it. The caller must not modify it.
    public byte[] encoded() {
        return encoded;
    }

    /// Returns the encoded size as an element of a repeated field whose number is below 16.
    public int repeatedFieldBytes() {
        return repeatedFieldBytes(encoded.length);
    }

    /// Like [#repeatedFieldBytes()], for a key-value whose [#encoded] form has the given length.
    public static int repeatedFieldBytes(int length) {
        return length == 0 ? 0 : 1 + varintSize(length) + length;
    }

    /// Returns a copy of the key.
    public byte[] key() {
        return bytesOf(KEY_FIELD);
    }

    /// Returns a copy of the value.
    public byte[] value() {
        return bytesOf(VALUE_FIELD);
    }

    /// Compares the values as unsigned bytes.
    public int compareValue(KeyValue other) {
        return compare(other, VALUE_FIELD);
    }

    private int compare(KeyValue other, int field) {
        int from = contentOffset(field);
        int otherFrom = other.contentOffset(field);
        return Arrays.compareUnsigned(
                encoded, from, from + lengthOf(field), other.encoded, otherFrom, otherFrom + other.lengthOf(field));
    }

    /// Returns the combined length of the key and the value.
    public long contentBytes() {
        return (long) lengthOf(KEY_FIELD) + lengthOf(VALUE_FIELD);
    }

    /// Returns [#contentBytes] of a record from its encoded size and its other fields, without reading it.
    public static long contentBytes(
            int encodedBytes, int keyBytes, long createRevision, long modRevision, long version, long lease) {
        int valueField = encodedBytes - encodedBytes(keyBytes, createRevision, modRevision, version, lease);
        int valueBytes = Math.max(0, valueField - 2);
        while (valueBytes > 0 && repeatedFieldBytes(valueBytes) > valueField) {
            valueBytes--; // the length takes more than one byte
        }
        return (long) keyBytes + valueBytes;
    }

    public long createRevision() {
        return varintOf(CREATE_REVISION_FIELD);
    }

    public long modRevision() {
        return varintOf(MOD_REVISION_FIELD);
    }

    public long version() {
        return varintOf(VERSION_FIELD);
    }

    /// Returns the ID of the key's lease, or 0 if it has none.
    public long lease() {
        return varintOf(LEASE_FIELD);
    }

    /// Returns a copy without the value, for `keys_only`.
    public KeyValue withoutValue() {
        return put(key(), createRevision(), modRevision(), version(), EMPTY, lease());
    }

    /// Returns whether the bytes are a well-formed message with a key, or are empty. `etcdutl snapshot restore
    /// --bump-revision` writes an empty record to advance the store's revision. It is treated as a record of the
    /// empty key, which no request can reach.
    public boolean isWellFormed() {
        try {
            return encoded.length == 0 || (find(KEY_FIELD) >= 0 && find(Integer.MAX_VALUE) < 0);
        } catch (IllegalStateException _) {
            return false;
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof KeyValue that && Arrays.equals(encoded, that.encoded);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(encoded);
    }

    @Override
    public String toString() {
        return "KeyValue[" + key().length + " bytes of key, created " + createRevision() + ", modified " + modRevision()
                + ", version " + version() + ", " + value().length + " bytes of value, lease " + lease() + "]";
    }

    private int lengthOf(int field) {
        var offset = find(field);
        return offset < 0 ? 0 : Math.toIntExact(varintAt(offset));
    }

    private int contentOffset(int field) {
        var offset = find(field);
        return offset < 0 ? 0 : skipVarint(offset);
    }

    private byte[] bytesOf(int field) {
        var offset = find(field);
        if (offset < 0) {
            return EMPTY;
        }
        var length = Math.toIntExact(varintAt(offset));
        var from = skipVarint(offset);
        return Arrays.copyOfRange(encoded, from, from + length);
    }

    private long varintOf(int field) {
        var offset = find(field);
        return offset < 0 ? 0 : varintAt(offset);
    }

    /// Returns the offset of a field's content (of its length, for a bytes field), or -1 if the field is absent.
    private int find(int field) {
        var offset = 0;
        while (offset < encoded.length) {
            var tag = varintAt(offset);
            offset = skipVarint(offset);
            if (tag >>> 3 == 0 || tag >>> 32 != 0) {
                throw malformed();
            }
            if (tag >>> 3 == field
                    && (tag & 7) == (field == KEY_FIELD || field == VALUE_FIELD ? WIRE_BYTES : WIRE_VARINT)) {
                return offset;
            }
            offset = switch ((int) (tag & 7)) {
                case WIRE_VARINT -> skipVarint(offset);
                case WIRE_BYTES -> skipBytes(offset);
                default -> throw malformed();
            };
        }
        return -1;
    }

    private int skipBytes(int offset) {
        var length = varintAt(offset);
        var from = skipVarint(offset);
        if (length < 0 || length > encoded.length - from) {
            throw malformed();
        }
        return from + (int) length;
    }

    private long varintAt(int offset) {
        var value = 0L;
        for (int i = offset, shift = 0; i < encoded.length && shift < 64; i++, shift += 7) {
            value |= (encoded[i] & 0x7fL) << shift;
            if (encoded[i] >= 0) {
                return value;
            }
        }
        throw malformed();
    }

    private int skipVarint(int from) {
        for (var offset = from; offset < encoded.length && offset < from + MAX_VARINT; offset++) {
            if (encoded[offset] >= 0) {
                return offset + 1;
            }
        }
        throw malformed();
    }

    private static IllegalStateException malformed() {
        return new IllegalStateException("malformed key-value record");
    }

    private static int varintFieldSize(long value) {
        return value == 0 ? 0 : 1 + varintSize(value);
    }

    private static int varintSize(long value) {
        return value == 0 ? 1 : (70 - Long.numberOfLeadingZeros(value)) / 7;
    }

    private static int writeBytes(byte[] out, int from, int field, byte[] bytes) {
        if (bytes.length == 0) {
            return from;
        }
        out[from] = (byte) (field << 3 | WIRE_BYTES);
        var offset = writeRaw(out, from + 1, bytes.length);
        System.arraycopy(bytes, 0, out, offset, bytes.length);
        return offset + bytes.length;
    }

    private static int writeVarint(byte[] out, int from, int field, long value) {
        if (value == 0) {
            return from;
        }
        out[from] = (byte) (field << 3 | WIRE_VARINT);
        return writeRaw(out, from + 1, value);
    }

    private static int writeRaw(byte[] out, int from, long value) {
        var offset = from;
        var rest = value;
        while ((rest & ~0x7fL) != 0) {
            out[offset++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        out[offset++] = (byte) rest;
        return offset;
    }
}
