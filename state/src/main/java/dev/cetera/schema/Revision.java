package dev.cetera.schema;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/// A point in the history of the store: `main` counts transactions, `sub` the changes within one, from 0.
///
/// As a key of [Bucket#KEY]:
/// ```
/// 8 bytes big-endian main | '_' | 8 bytes big-endian sub           17 bytes, a put
/// 8 bytes big-endian main | '_' | 8 bytes big-endian sub | 't'     18 bytes, a tombstone
/// ```
public record Revision(long main, long sub) implements Comparable<Revision> {
    /// The maximum sub revision, far more changes than a request can contain.
    public static final int MAX_SUB = (1 << 29) - 1;

    /// The bit width of a valid main revision: unreachable in practice, and with headroom for later increments.
    private static final int MAIN_BITS = 62;

    /// The highest main revision that a backend may hold.
    public static final long MAX_MAIN = (1L << MAIN_BITS) - 1;

    /// The amount by which a recovery raises the revision by default. It exceeds the writes that are lost.
    public static final long DEFAULT_BUMP = 1_000_000_000;

    /// The amount by which a restore raises the revision by default. It passes a recovery that followed the snapshot,
    /// and still fits 31 bits.
    public static final long RESTORE_BUMP = 2 * DEFAULT_BUMP;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int PUT_LENGTH = 17;
    private static final int TOMBSTONE_LENGTH = 18;

    /// Returns the key of a put at this revision.
    public byte[] key() {
        return putKey(main, sub);
    }

    /// Returns the key of a put at a revision.
    public static byte[] putKey(long main, long sub) {
        return fill(new byte[PUT_LENGTH], main, sub);
    }

    /// Returns the key of a tombstone at a revision.
    public static byte[] tombstoneKey(long main, long sub) {
        var key = fill(new byte[TOMBSTONE_LENGTH], main, sub);
        key[PUT_LENGTH] = 't';
        return key;
    }

    /// Returns whether the bytes are a put or tombstone key with a revision in the valid range.
    public static boolean isKey(byte[] key) {
        boolean hasValidLength = key.length == PUT_LENGTH || (key.length == TOMBSTONE_LENGTH && key[PUT_LENGTH] == 't');
        return hasValidLength
                && key[8] == '_'
                && mainOf(key) >>> MAIN_BITS == 0
                && subOf(key) >= 0
                && subOf(key) <= MAX_SUB;
    }

    public static Revision of(byte[] key) {
        return new Revision(mainOf(key), subOf(key));
    }

    public static long mainOf(byte[] key) {
        return (long) LONG.get(key, 0);
    }

    public static long subOf(byte[] key) {
        return (long) LONG.get(key, 9);
    }

    public static boolean isTombstone(byte[] key) {
        return key.length == TOMBSTONE_LENGTH;
    }

    /// Returns whether this revision can come directly after another in a history without gaps.
    public boolean follows(Revision previous) {
        return main == previous.main ? sub == previous.sub + 1 : main == previous.main + 1 && sub == 0;
    }

    @Override
    public int compareTo(Revision other) {
        var byMain = Long.compare(main, other.main);
        return byMain != 0 ? byMain : Long.compare(sub, other.sub);
    }

    private static byte[] fill(byte[] key, long main, long sub) {
        LONG.set(key, 0, main);
        key[8] = '_';
        LONG.set(key, 9, sub);
        return key;
    }
}
