package dev.cetera.index;

import com.google.protobuf.ByteString;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Takes in the runs that another member sent with its database. They wait in the index directory, beside those of the
/// current index, until that database is installed or discarded. A start needs no record of them: it keeps the runs
/// that its backend names, and deletes all others. Thread-safe.
public final class IncomingRuns {
    private final IndexDirectory directory;

    /// The checkpoints whose files this object owns.
    private final List<ByteString> pendingCheckpoints = Collections.synchronizedList(new ArrayList<>());

    public IncomingRuns(IndexDirectory directory) {
        this.directory = directory;
    }

    /// Returns whether these are the files that the sender's checkpoint names, and every block is intact.
    public boolean verify(ByteString checkpoint, List<Path> files) throws IOException {
        var senderCheckpoint = Checkpoint.decode(checkpoint);
        if (senderCheckpoint == null
                || senderCheckpoint.files().size() != files.size()
                || files.size() > Checkpoint.MAX_RUNS) {
            return false;
        }
        for (int i = 0; i < files.size(); i++) {
            var run = directory.open(files.get(i), senderCheckpoint.files().get(i), OpenMode.READ);
            if (run == null) {
                return false;
            }
            try {
                if (!run.isIntact()) {
                    return false;
                }
            } finally {
                run.release();
            }
        }
        return true;
    }

    /// Moves verified files into the index directory, under numbers that no run of this member has.
    ///
    /// @return the checkpoint that names them there. The files are durable
    public ByteString add(ByteString checkpoint, List<Path> files) throws IOException {
        var senderCheckpoint = Checkpoint.decode(checkpoint);
        if (senderCheckpoint == null) {
            throw new IllegalArgumentException("the checkpoint was not verified");
        }
        var movedRuns = new ArrayList<Checkpoint.RunId>();
        try {
            for (int i = 0; i < files.size(); i++) {
                long number = directory.nextNumber();
                movedRuns.add(new Checkpoint.RunId(
                        number, senderCheckpoint.files().get(i).checksum()));
                directory.moveIn(files.get(i), number);
            }
        } catch (IOException e) {
            delete(movedRuns);
            throw e;
        }
        var renumbered = senderCheckpoint.withFiles(movedRuns).encode();
        pendingCheckpoints.add(renumbered);
        return renumbered;
    }

    /// Opens the index of a checkpoint from [#add], which then owns the files.
    ///
    /// @return null for any other checkpoint, or if a file has been damaged since
    public @Nullable KeyIndex take(ByteString checkpoint) throws IOException {
        var index = pendingCheckpoints.contains(checkpoint) ? KeyIndex.openVerified(directory, checkpoint) : null;
        if (index == null) {
            discard(checkpoint);
        } else {
            pendingCheckpoints.remove(checkpoint);
        }
        return index;
    }

    /// Deletes the files of a checkpoint from [#add], unless they were taken.
    public void discard(ByteString checkpoint) throws IOException {
        var unusedCheckpoint = pendingCheckpoints.remove(checkpoint) ? Checkpoint.decode(checkpoint) : null;
        if (unusedCheckpoint != null) {
            delete(unusedCheckpoint.files());
        }
    }

    private void delete(List<Checkpoint.RunId> files) throws IOException {
        for (var file : files) {
            directory.delete(file.number());
        }
    }
}
