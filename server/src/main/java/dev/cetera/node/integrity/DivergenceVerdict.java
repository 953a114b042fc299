package dev.cetera.node.integrity;

import dev.cetera.config.FeatureGate;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.recovery.RecoveryFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Whether this member has diverged from the majority, and therefore serves no clients.
///
/// The existence of `member/diverged` is the verdict, and its text only explains it. So a torn write or a disk without
/// a free block cannot lose it. Nothing identifies a backend across compactions, defragmentations and copies of the
/// directory, so a verdict outlives a file that was replaced offline until [HashCheck] has compared the new one.
///
/// Thread-safe: changes hold the lock, and reads take none.
public final class DivergenceVerdict {
    private static final int MAX_BYTES = 4096;
    private static final String REMEDY = "; remove it from the cluster and add it again with an empty data directory";
    private static final Log LOG = Log.of("etcdserver");

    private final Disk disk;
    private final Path memberDir;
    private final Executor executor;
    private final Consumer<Throwable> onFatalError;
    private final boolean isEnabled;

    private volatile @Nullable String difference;
    private volatile long epoch;

    /// Whether the disk was too full for the file.
    private volatile boolean isUnstored;

    private volatile Runnable listener = () -> {};

    /// Loads the stored verdict, or deletes it if this start ends it.
    ///
    /// @param executor writes the file for callers that must not block
    public DivergenceVerdict(
            Bootstrap.Result start, MemberConfig config, Executor executor, Consumer<Throwable> onFatalError)
            throws IOException {
        this.disk = start.disk();
        this.memberDir = config.memberDir();
        this.executor = executor;
        this.onFatalError = onFatalError;
        this.isEnabled = FeatureGate.DIVERGENCE_CHECK.isEnabled(config.settings());
        if (!disk.exists(path())) {
            return;
        }
        difference = read();
        var machine = start.machine();
        if (!isEnabled) {
            end("the feature gate DivergenceCheck is off");
        } else if (start.forced()) {
            end("the cluster was recovered from its data");
        } else if (machine.backend().consistentIndex() == 0
                && machine.store().view().revision() <= 1) {
            end("its backend is empty");
        } else {
            LOG.error("this member has diverged from the majority before this start, as " + path()
                    + " records, and serves no clients until a majority has the same data: " + difference + REMEDY);
        }
    }

    /// Returns whether the feature gate `DivergenceCheck` is on.
    public boolean isEnabled() {
        return isEnabled;
    }

    /// Returns how this member differs from the majority, or null if it has not diverged.
    public @Nullable String difference() {
        return difference;
    }

    /// Returns a number that rises when the verdict or the backend changes. A comparison reads it first, and its result
    /// counts only in the same epoch.
    long epoch() {
        return epoch;
    }

    /// Sets the action that runs whenever this member is found to have diverged. It must not block.
    public void onDeclared(Runnable action) {
        listener = action;
    }

    /// Takes this member out of service. The verdict is stored first, so no crash undoes what a client has seen.
    void declare(long comparedEpoch, String newDifference) {
        changeLater(comparedEpoch, () -> {
            try {
                store(newDifference);
            } finally {
                difference = newDifference;
                epoch = comparedEpoch + 1;
                LOG.error("this member has diverged from the majority and stops serving clients: " + newDifference
                        + REMEDY);
                listener.run();
            }
        });
    }

    /// Puts this member back into service, because a majority has the same revisions and hash.
    void endByAgreement(long comparedEpoch) {
        changeLater(comparedEpoch, () -> end("a majority has the same data"));
    }

    /// Puts this member back into service after the leader's backend has durably replaced its own. Blocks.
    public void onSnapshotInstalled() {
        change(() -> end("it has installed a snapshot from the leader"));
    }

    /// Tries again to store a verdict for which the disk was too full.
    public void storeIfNeeded() {
        var current = difference;
        if (isUnstored && current != null) {
            changeLater(epoch, () -> {
                if (difference != null) {
                    store(current);
                }
            });
        }
    }

    private interface Change {
        void run() throws IOException;
    }

    private void changeLater(long comparedEpoch, Change change) {
        executor.execute(() -> change(() -> {
            if (epoch == comparedEpoch) {
                change.run();
            }
        }));
    }

    private synchronized void change(Change change) {
        try {
            change.run();
        } catch (IOException e) {
            onFatalError.accept(e);
        }
    }

    private synchronized void end(String reason) throws IOException {
        epoch = epoch + 1;
        if (difference == null) {
            return;
        }
        if (disk.exists(path())) {
            disk.delete(path());
            disk.syncDirectory(memberDir);
        }
        isUnstored = false;
        difference = null;
        LOG.warning("this member no longer counts as diverged, because " + reason);
    }

    private void store(String text) throws IOException {
        try (var file = disk.open(path(), OpenMode.CREATE)) {
            disk.syncDirectory(memberDir);
            file.write(ByteBuffer.wrap((text + "\n").getBytes(StandardCharsets.UTF_8)), 0);
            file.sync();
            isUnstored = false;
        } catch (DiskFullException e) {
            if (!isUnstored) {
                LOG.warning("cannot write " + path() + " (" + e.getMessage() + "); retrying until the disk has space");
            }
            isUnstored = true;
        }
    }

    private String read() throws IOException {
        try (var file = disk.open(path(), OpenMode.READ)) {
            var content = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
            var _ = file.read(content, 0);
            var text = new String(content.array(), StandardCharsets.UTF_8)
                    .replaceAll("\\p{Cc}", " ")
                    .strip();
            return text.isEmpty() ? "the difference was not recorded" : text;
        }
    }

    private Path path() {
        return memberDir.resolve(RecoveryFiles.DIVERGED);
    }
}
