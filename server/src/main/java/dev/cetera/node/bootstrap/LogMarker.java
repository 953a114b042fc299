package dev.cetera.node.bootstrap;

import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.recovery.LogStatus.State;
import java.io.IOException;
import java.nio.file.Path;

/// Stores the [State] of a member's log. The record is the name of an empty file in the member directory,
/// so a change is atomic and needs no disk space. etcd ignores the file.
///
/// One thread at a time changes it, and any thread may read its state.
public final class LogMarker {
    private final Disk disk;
    private final Path memberDir;
    private volatile State state;

    LogMarker(Disk disk, Path memberDir) {
        this.disk = disk;
        this.memberDir = memberDir;
        this.state = State.read(disk, memberDir);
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
            disk.open(next.marker(memberDir), OpenMode.CREATE).close();
        } else if (next == State.COMPLETE) {
            disk.delete(state.marker(memberDir));
        } else {
            disk.rename(state.marker(memberDir), next.marker(memberDir));
        }
        disk.syncDirectory(memberDir);
        state = next;
    }
}
