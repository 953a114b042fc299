package dev.cetera.index;

/// The location and checksum of a block, and a summary of the entries in or below it. Immutable.
///
/// @param delta the sum of [KeyVersion#liveKeyDelta]
/// @param deltaBytes the same sum, weighted by key length
record BlockPointer(
        long offset, int length, int checksum, long delta, long deltaBytes, long minRevision, long maxRevision) {
    void encode(ByteWriter out) {
        out.varint(offset).varint(length).fixed32(checksum);
        out.signedVarint(delta).signedVarint(deltaBytes).varint(minRevision).varint(maxRevision - minRevision);
    }

    static BlockPointer decode(ByteReader in) {
        long offset = in.varint();
        int length = (int) in.varint();
        int checksum = in.fixed32();
        long delta = in.signedVarint();
        long deltaBytes = in.signedVarint();
        long minRevision = in.varint();
        return new BlockPointer(offset, length, checksum, delta, deltaBytes, minRevision, minRevision + in.varint());
    }
}
