package dev.cetera.client;

/// Options for a compaction.
///
/// @param waits what must have happened before the member responds
public record CompactOption(Waits waits) {
    /// The member responds once the compaction is committed, without waiting for the removal.
    public static final CompactOption DEFAULTS = new CompactOption(Waits.UNTIL_AGREED);

    /// When the member responds. With `UNTIL_REMOVED` (etcd's `physical` flag), the member that received the request
    /// responds only after it has removed the compacted revisions from its backend.
    public enum Waits {
        UNTIL_AGREED,
        UNTIL_REMOVED
    }

    /// Returns options for a physical compaction; see [Waits].
    public CompactOption waitingUntilRemoved() {
        return new CompactOption(Waits.UNTIL_REMOVED);
    }
}
