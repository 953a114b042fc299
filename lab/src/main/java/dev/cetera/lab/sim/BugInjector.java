package dev.cetera.lab.sim;

import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.LogView;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/// Injects one [InjectedBug]; has no effect if there is none. Confined to the simulation thread.
final class BugInjector {
    private final InjectedBug injectedBug;

    BugInjector(InjectedBug injectedBug) {
        this.injectedBug = injectedBug;
    }

    // Disk

    FakeDisk injectInto(FakeDisk disk) {
        if (injectedBug == InjectedBug.VOTE_NOT_PERSISTED || injectedBug == InjectedBug.ENTRIES_NOT_PERSISTED) {
            var unsynced = new UnsyncedWrites(disk);
            disk.skipSyncs(path -> path.startsWith(Host.WAL_DIR)
                    && path.toString().endsWith(".wal")
                    && unsynced.holdsEntries() == (injectedBug == InjectedBug.ENTRIES_NOT_PERSISTED));
        }
        return disk;
    }

    /// Tracks what was written to the WAL since its last sync.
    private static final class UnsyncedWrites implements LogView.Listener {
        private final LogView log;
        private boolean hasEntries;

        UnsyncedWrites(FakeDisk disk) {
            log = new LogView(disk, Host.WAL_DIR, this);
        }

        boolean holdsEntries() {
            hasEntries = false;
            try {
                log.readNewRecords();
            } catch (MalformedException e) {
                throw new IllegalStateException(e);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return hasEntries;
        }

        @Override
        public void onAppended(Entry entry, long previousTerm) {
            hasEntries = true;
        }

        @Override
        public void onHardState(HardState previous, HardState current) {}
    }

    // Network

    /// Returns the message to send in place of the given one.
    Message rewriteOutgoing(Message message) {
        return injectedBug == InjectedBug.CONF_CHANGE_APPLIED_EARLY ? withConfChangesCommitted(message) : message;
    }

    /// Returns forged replies that are delivered to the sender immediately.
    List<Message> forgedReplies(Message message) {
        if (injectedBug == InjectedBug.READ_WITHOUT_QUORUM
                && message instanceof Message.Heartbeat heartbeat
                && heartbeat.context().length > 0) {
            return List.of(new Message.HeartbeatReply(
                    heartbeat.from(), heartbeat.to(), heartbeat.term(), heartbeat.context()));
        }
        return List.of();
    }

    private static Message withConfChangesCommitted(Message message) {
        if (!(message instanceof Message.Append append)) {
            return message;
        }
        long lastConfChangeIndex = append.entries().stream()
                .filter(entry -> entry.type() != EntryType.NORMAL)
                .mapToLong(Entry::index)
                .max()
                .orElse(0);
        return new Message.Append(
                append.to(),
                append.from(),
                append.term(),
                append.prevTerm(),
                append.prevIndex(),
                append.entries(),
                Math.max(append.commit(), lastConfChangeIndex));
    }
}
