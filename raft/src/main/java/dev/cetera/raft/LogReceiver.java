package dev.cetera.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The follower side of replication: handles the current leader's appends, heartbeats and snapshots, and responds to
/// them (§5.3, §7). Confined to its [Raft].
final class LogReceiver {
    private final long id;
    private final Log log;
    private final WriteTracker writeTracker;
    private final Outbox outbox;

    /// A snapshot from the leader that has not been included in a write yet.
    private @Nullable Snapshot installing;

    LogReceiver(long id, Log log, WriteTracker writeTracker, Outbox outbox) {
        this.id = id;
        this.log = log;
        this.writeTracker = writeTracker;
        this.outbox = outbox;
    }

    void append(Message.Append append) {
        if (append.prevIndex() < log.committed()) {
            acknowledge(append, log.committed());
        } else if (log.matches(append.prevIndex(), append.prevTerm())) {
            adopt(append.entries());
            log.commitTo(Math.min(append.commit(), append.lastIndex()));
            acknowledge(append, append.lastIndex());
        } else {
            long hint = log.lastWithTermAtMost(Math.min(append.prevIndex(), log.lastIndex()), append.prevTerm());
            outbox.atOnce(new Message.AppendRejected(
                    append.from(), id, append.term(), append.prevIndex(), hint, log.termAt(hint)));
        }
    }

    private void acknowledge(Message received, long index) {
        outbox.acknowledge(new Message.AppendAccepted(received.from(), id, received.term(), index));
    }

    /// Appends the entries that the log lacks. A conflicting entry and all that follow it are removed first (§5.3).
    private void adopt(List<Entry> entries) {
        for (var entry : entries) {
            long index = entry.index();
            if (index <= log.lastIndex()) {
                if (log.matches(index, entry.term())) {
                    continue;
                }
                log.truncateFrom(index);
                writeTracker.overwrittenFrom(index);
            }
            log.append(entry);
        }
    }

    void heartbeat(Message.Heartbeat heartbeat) {
        log.commitTo(heartbeat.commit());
        outbox.atOnce(new Message.HeartbeatReply(heartbeat.from(), id, heartbeat.term(), heartbeat.context()));
    }

    /// Handles a snapshot. Returns true if it replaces the log, and false if the log already covers it.
    boolean install(Message.InstallSnapshot install) {
        var meta = install.snapshot().meta();
        if (meta.index() <= log.committed()) {
            acknowledge(install, log.committed());
            return false;
        }
        boolean replaces = !log.matches(meta.index(), meta.term());
        if (replaces) {
            writeTracker.replacedBy(meta, log.committed());
            log.replaceBy(meta);
            installing = install.snapshot();
        } else {
            log.commitTo(meta.index());
        }
        acknowledge(install, meta.index());
        return replaces;
    }

    boolean hasSnapshot() {
        return installing != null;
    }

    /// Returns and clears the pending snapshot, which must be written before the entries that follow it.
    @Nullable
    Snapshot takeSnapshot() {
        var taken = installing;
        installing = null;
        return taken;
    }
}
