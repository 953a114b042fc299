package dev.cetera.client;

import dev.cetera.api.Refusal;

/// A watch needs a revision that has been compacted.
public final class CompactedException extends RefusedException {
    private static final long serialVersionUID = 1;
    private final long compactRevision;
    private final transient Header header;

    CompactedException(long compactRevision, Header header) {
        super(Refusal.COMPACTED);
        this.compactRevision = compactRevision;
        this.header = header;
    }

    /// Returns the revision up to which history is compacted; later history is still available.
    public long compactRevision() {
        return compactRevision;
    }

    /// Returns the header of the response that reported the compaction. etcd members leave its revision unset.
    public Header header() {
        return header;
    }
}
