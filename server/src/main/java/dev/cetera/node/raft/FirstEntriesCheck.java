package dev.cetera.node.raft;

import dev.cetera.raft.Message;
import dev.cetera.recovery.LogStatus;
import java.util.function.Consumer;

/// Finds out whether a leader's log begins as that of a member whose ID has run before. A restore writes the same first
/// entries as a bootstrap with the same flags, so raft would apply the entries of one to the backend of the other.
///
/// The member therefore rejects the append that follows its first entries. A leader whose log began with a restore then
/// sends a snapshot, which suits any member. Any other leader goes back to its first entry.
///
/// Confined to the "raft" loop.
final class FirstEntriesCheck {
    enum Verdict {
        PASS,
        /// The message was rejected, and the leader's next one decides.
        PROBED,
        /// The member was restored, and the leader was not.
        OTHER_HISTORY
    }

    private final long lastIndex;
    private final Consumer<Message> send;

    /// The term of a leader that is known to have the same first entries, or 0.
    private long matchingTerm;

    /// Creates the check.
    ///
    /// @param lastIndex the end of the log at the member's start
    FirstEntriesCheck(long lastIndex, Consumer<Message> send) {
        this.lastIndex = lastIndex;
        this.send = send;
    }

    /// Checks a message of a leader.
    Verdict check(LogStatus log, Message message) {
        if (!log.abstains() || log.contents() == LogStatus.Contents.ENTRIES || lastIndex == 0) {
            return Verdict.PASS;
        }
        boolean isRestored = log.contents() == LogStatus.Contents.RESTORE;
        switch (message) {
            case Message.Append append
            when append.prevIndex() < lastIndex -> {
                if (isRestored) {
                    return Verdict.OTHER_HISTORY;
                }
                matchingTerm = append.term();
            }
            case Message.Append append
            when append.prevIndex() == lastIndex && append.term() != matchingTerm -> {
                send.accept(new Message.AppendRejected(append.from(), append.to(), append.term(), lastIndex, 0, 0));
                return Verdict.PROBED;
            }
            // The member has passed before a restart, and the leader ignores a rejection of what it has acknowledged.
            case Message.Heartbeat heartbeat
            when !isRestored && heartbeat.commit() == lastIndex -> matchingTerm = heartbeat.term();
            default -> {}
        }
        return Verdict.PASS;
    }
}
