package dev.cetera.lab.sim;

import dev.cetera.disk.FakeDisk;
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
            var unsynced = new Unsynced(disk);
            disk.skipSyncs(path -> path.startsWith(Host.LOG)
                    && path.toString().endsWith(".wal")
                    && unsynced.holdsEntries() == (injectedBug == InjectedBug.ENTRIES_NOT_PERSISTED));
        }
        return disk;
    }

    /// Tracks what was written to the WAL since its last sync.
    private static final class Unsynced implements LogView.Listener {
        private final LogView log;
        private boolean entries;

        Unsynced(FakeDisk disk) {
            log = new LogView(disk, Host.LOG, this);
        }

        boolean holdsEntries() {
            entries = false;
            try {
                log.follow();
            } catch (MalformedException damaged) {
                throw new IllegalStateException(damaged);
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
            return entries;
        }

        @Override
        public void appended(Entry entry, long previousTerm) {
            entries = true;
        }

        @Override
        public void promised(HardState before, HardState now) {}
    }

    // Network

    /// Returns the message to send in place of the given one.
    Message leaving(Message message) {
        return injectedBug == InjectedBug.CONFIGURATION_EARLY ? committingChanges(message) : message;
    }

    /// Returns forged replies that are delivered to the sender immediately.
    List<Message> echo(Message message) {
        if (injectedBug == InjectedBug.READ_WITHOUT_QUORUM
                && message instanceof Message.Heartbeat beat
                && beat.context().length > 0) {
            return List.of(new Message.HeartbeatReply(beat.from(), beat.to(), beat.term(), beat.context()));
        }
        return List.of();
    }

    private static Message committingChanges(Message message) {
        if (!(message instanceof Message.Append append)) {
            return message;
        }
        long last = append.entries().stream()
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
                Math.max(append.commit(), last));
    }
}
