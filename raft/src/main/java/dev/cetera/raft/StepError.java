package dev.cetera.raft;

/// The reason why [Raft#step] rejected a message. No state changed and no response is sent, as if the message had been
/// lost. A correct member never causes this error, so it should be logged, with rate limiting.
///
/// @param from the sender named in the message
/// @param text a human-readable description
public record StepError(Reason reason, long from, String text) {
    public enum Reason {
        /// The message is addressed to another member, or has no sender.
        MISDIRECTED,
        /// The sender has this member's ID, which means that two members share it.
        DUPLICATE_MEMBER_ID,
        /// The message is inconsistent: for example, it has a gap in its entries, a decreasing term or a
        /// negative index.
        MALFORMED,
        /// The term is so far ahead that it could overflow.
        TERM_TOO_HIGH,
        /// The message conflicts with a committed entry, which means that one of the logs is corrupt.
        CONFLICTS_WITH_COMMITTED,
        /// The commit index is beyond this member's last index, which means that one of the logs was corrupted or lost.
        COMMIT_OUT_OF_RANGE,
        /// The message comes from a second leader in the same term.
        SECOND_LEADER,
        /// The message acknowledges or rejects an index beyond this leader's last index.
        INDEX_OUT_OF_RANGE
    }
}
