package dev.cetera.schema;

import java.nio.charset.StandardCharsets;

/// The keys of [Bucket#META].
public enum MetaKey {
    /// Index of the last entry whose effects are all committed; 8 bytes big-endian.
    CONSISTENT_INDEX("consistent_index"),
    /// Revision of the last accepted compaction, as a revision key.
    SCHEDULED_COMPACTION("scheduledCompactRev"),
    /// Revision of the last finished compaction, as a revision key.
    FINISHED_COMPACTION("finishedCompactRev"),
    /// Term of the entry at the consistent index; 8 bytes big-endian. Since etcd 3.5.
    TERM("term"),
    /// The raft configuration as JSON. Since etcd 3.5, which reads it only to detect the storage version.
    CONF_STATE("confState"),
    /// The cluster version as text. Since etcd 3.6.
    STORAGE_VERSION("storageVersion");

    private final String text;

    MetaKey(String text) {
        this.text = text;
    }

    /// Returns the key as a new array.
    public byte[] bytes() {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
