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
    private @Nullable Snapshot pendingSnapshot;

    /// The term and index of the last acknowledgment.
    private long acknowledgedTerm;

    private long acknowledgedIndex;

    LogReceiver(long id, Log log, WriteTracker writeTracker, Outbox outbox) {
        this.id = id;
        this.log = log;
        this.writeTracker = writeTracker;
        this.outbox = outbox;
    }

    void handleAppend(Message.Append append) {
        if (extendsUnsyncedLog(append)) {
            long committed = log.committed();
            var entries = append.entries();
            appendNewEntries(entries.subList((int) (committed - append.prevIndex()), entries.size()));
            log.commitTo(Math.min(append.commit(), append.lastIndex()));
            acknowledge(append, append.lastIndex());
        } else if (append.prevIndex() < log.committed()) {
            acknowledge(append, log.committed());
        } else if (log.matches(append.prevIndex(), append.prevTerm())) {
            appendNewEntries(append.entries());
            long committed = log.committed();
            log.commitTo(Math.min(append.commit(), append.lastIndex()));
            if (!append.entries().isEmpty() || log.committed() == committed || !isAcknowledged(append)) {
                acknowledge(append, append.lastIndex());
            }
        } else {
            long hint = log.findConflictByTerm(Math.min(append.prevIndex(), log.lastIndex()), append.prevTerm());
            outbox.send(new Message.AppendRejected(
                    append.from(), id, append.term(), append.prevIndex(), hint, log.termAt(hint)));
        }
    }

    /// Returns whether an append spans the commit index while the disk is behind it. A leader repeats its probe from
    /// the same index until it gets a response, which waits for the disk. The logs match at a committed entry.
    private boolean extendsUnsyncedLog(Message.Append append) {
        long committed = log.committed();
        return append.prevIndex() < committed
                && append.lastIndex() > committed
                && writeTracker.durableIndex() < committed;
    }

    /// Returns whether a response would repeat the last one. It is then omitted for an append that only advances the
    /// commit index. If the earlier one was lost, the leader's next append advances nothing, and gets a response.
    private boolean isAcknowledged(Message.Append append) {
        return append.term() == acknowledgedTerm && append.lastIndex() <= acknowledgedIndex;
    }

    private void acknowledge(Message received, long index) {
        acknowledgedTerm = received.term();
        acknowledgedIndex = index;
        outbox.acknowledge(new Message.AppendAccepted(received.from(), id, received.term(), index));
    }

    /// Appends the entries that the log lacks. A conflicting entry and all that follow it are removed first (§5.3).
    private void appendNewEntries(List<Entry> entries) {
        for (var entry : entries) {
            long index = entry.index();
            if (index <= log.lastIndex()) {
                if (log.matches(index, entry.term())) {
                    continue;
                }
                log.truncateFrom(index);
                writeTracker.onTruncated(index);
            }
            log.append(entry);
        }
    }

    void handleHeartbeat(Message.Heartbeat heartbeat) {
        log.commitTo(heartbeat.commit());
        outbox.send(new Message.HeartbeatReply(heartbeat.from(), id, heartbeat.term(), heartbeat.context()));
    }

    /// Handles a snapshot. Returns true if it replaces the log, and false if the log already covers it.
    boolean handleSnapshot(Message.InstallSnapshot install) {
        var meta = install.snapshot().meta();
        if (meta.index() <= log.committed()) {
            acknowledge(install, log.committed());
            return false;
        }
        boolean replacesLog = !log.matches(meta.index(), meta.term());
        if (replacesLog) {
            writeTracker.onSnapshotRestored(meta, log.committed());
            log.restore(meta);
            pendingSnapshot = install.snapshot();
        } else {
            log.commitTo(meta.index());
        }
        acknowledge(install, meta.index());
        return replacesLog;
    }

    boolean hasSnapshot() {
        return pendingSnapshot != null;
    }

    /// Returns and clears the pending snapshot, which must be written before the entries that follow it.
    @Nullable
    Snapshot takeSnapshot() {
        var snapshot = pendingSnapshot;
        pendingSnapshot = null;
        return snapshot;
    }
}
