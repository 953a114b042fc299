package dev.cetera.node.bootstrap;

import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.recovery.RecoveryFiles;
import java.io.IOException;
import java.nio.file.Path;

/// Records that a member's WAL may lack what its ID has acknowledged. The record is the name of an empty file in the
/// member directory, so a change is atomic and needs no disk space. etcd ignores the file.
///
/// One thread at a time changes it, and any thread may read its state.
public final class LogMarker {
    public enum State {
        /// The WAL has all that counts of the ID's past. There is no file.
        COMPLETE,
        /// The WAL is new, and it is not known whether the ID has run before.
        NEW,
        /// The ID has run with another WAL, and this one has yet to catch up.
        LOST
    }

    private final Disk disk;
    private final Path memberDir;
    private volatile State state;

    LogMarker(Disk disk, Path memberDir) {
        this.disk = disk;
        this.memberDir = memberDir;
        this.state =
                disk.exists(file(State.LOST)) ? State.LOST : disk.exists(file(State.NEW)) ? State.NEW : State.COMPLETE;
    }

    private Path file(State marked) {
        return memberDir.resolve(marked == State.LOST ? RecoveryFiles.LOST_LOG : "new-log");
    }

    /// Returns the stored state.
    public State state() {
        return state;
    }

    /// Changes the state durably.
    public void store(State next) throws IOException {
        if (next == state) {
            return;
        }
        if (state == State.COMPLETE) {
            disk.open(file(next), OpenMode.CREATE).close();
        } else if (next == State.COMPLETE) {
            disk.delete(file(state));
        } else {
            disk.rename(file(state), file(next));
        }
        disk.syncDirectory(memberDir);
        state = next;
    }
}
