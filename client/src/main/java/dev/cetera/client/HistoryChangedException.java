package dev.cetera.client;

/// The store no longer has the history that the client has seen, because the cluster was restored from a backup or
/// replaced. As after a compaction, the remedy is to read the keys again. [#compactRevision] is a recent revision of
/// the new history, and may be lower than revisions seen before.
public final class HistoryChangedException extends CompactedException {
    private static final long serialVersionUID = 1;

    HistoryChangedException(String evidence, Header header) {
        super("etcdclient: the cluster was restored or replaced: " + evidence, header.revision(), header);
    }

    /// Creates an instance for code that compares cluster IDs itself, such as the recipes.
    ///
    /// @param header a header of the new cluster
    public static HistoryChangedException ofOtherCluster(Header header) {
        return new HistoryChangedException("its ID is now " + Long.toHexString(header.clusterId()), header);
    }

    /// Creates an instance for a linearizable read that has returned a lower revision than an earlier one.
    public static HistoryChangedException ofLowerRevision(Header header) {
        return new HistoryChangedException("its revision has fallen to " + header.revision(), header);
    }
}
