package dev.cetera.lab.sim.reference;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Store;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Checks that readers never see a revision that is still being written. Applying an entry is one step of the
/// simulation, so no simulated client can read in the middle of it. This disk does, at every sync, for one incarnation
/// of a member. Confined to the simulation.
public final class VisibilityCheck extends ForwardingDisk implements ChangeListener {
    private final ChangeListener watchers;
    private final Runnable onRestart;
    private @Nullable Store store;

    /// The last revision that the applier has reported as complete.
    private long completeRevision;

    /// @param watchers receives all changes
    /// @param onRestart called when revisions complete whose changes are not in memory
    public VisibilityCheck(Disk disk, ChangeListener watchers, Runnable onRestart) {
        super(disk);
        this.watchers = watchers;
        this.onRestart = onRestart;
    }

    /// Begins to check a store that has applied no entry yet.
    public void observe(Store opened) {
        store = opened;
        completeRevision = opened.view().revision();
    }

    @Override
    public void accept(Changes changes) {
        completeRevision = changes.revision();
        watchers.accept(changes);
    }

    @Override
    public void onResync(long revision) {
        completeRevision = revision;
        onRestart.run();
        watchers.onResync(revision);
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        return new ForwardingFile(super.open(path, mode)) {
            @Override
            public void sync() throws IOException {
                if (store != null && store.view().revision() > completeRevision) {
                    throw new AssertionError("revision " + store.view().revision() + " is visible in part");
                }
                super.sync();
            }
        };
    }
}
