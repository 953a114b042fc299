package dev.cetera.client;

import dev.cetera.api.Refusal;

/// A watch needs a revision that has been compacted.
public sealed class CompactedException extends RefusedException permits HistoryChangedException {
    private static final long serialVersionUID = 1;
    private final long compactRevision;
    private final transient Header header;

    CompactedException(long compactRevision, Header header) {
        this(Refusal.COMPACTED.text(), compactRevision, header);
    }

    CompactedException(String text, long compactRevision, Header header) {
        super(Code.OUT_OF_RANGE, text);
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
