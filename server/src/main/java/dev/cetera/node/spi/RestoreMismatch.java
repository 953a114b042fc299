package dev.cetera.node.spi;

/// The cause and remedy of a cluster ID mismatch between members that list each other's IDs. Member IDs derive from the
/// flags alone, while `snapshot restore` derives the cluster ID also from the data.
public final class RestoreMismatch {
    public static final String REMEDY = "the members were not all restored from one snapshot in the same way;"
            + " restore each from the same file with the same program and flags, or use --bump-revision=0 on every"
            + " host if etcd's own tool restores some";

    private RestoreMismatch() {}
}
