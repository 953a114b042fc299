package dev.cetera.wal;

/// The record types of walpb.
final class RecordType {
    static final int METADATA = 1;
    static final int ENTRY = 2;
    static final int STATE = 3;
    /// Carries the running checksum over from the previous segment. It has no data.
    static final int CRC = 4;

    static final int SNAPSHOT = 5;

    private RecordType() {}
}
