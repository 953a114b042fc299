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
    private final List<ByteString> waiting = Collections.synchronizedList(new ArrayList<>());

    public IncomingRuns(IndexDirectory directory) {
        this.directory = directory;
    }

    /// Returns whether these are the files that the sender's checkpoint names, and every block is intact.
    public boolean verify(ByteString checkpoint, List<Path> files) throws IOException {
        var sent = Checkpoint.decode(checkpoint);
        if (sent == null || sent.files().size() != files.size() || files.size() > Checkpoint.MAX_RUNS) {
            return false;
        }
        for (int i = 0; i < files.size(); i++) {
            var run = directory.open(files.get(i), sent.files().get(i), OpenMode.READ);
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
        var sent = Checkpoint.decode(checkpoint);
        if (sent == null) {
            throw new IllegalArgumentException("the checkpoint was not verified");
        }
        var moved = new ArrayList<Checkpoint.RunId>();
        try {
            for (int i = 0; i < files.size(); i++) {
                long number = directory.nextNumber();
                moved.add(new Checkpoint.RunId(number, sent.files().get(i).checksum()));
                directory.moveIn(files.get(i), number);
            }
        } catch (IOException failed) {
            delete(moved);
            throw failed;
        }
        var renumbered = sent.withFiles(moved).encode();
        waiting.add(renumbered);
        return renumbered;
    }

    /// Opens the index of a checkpoint from [#add], which then owns the files.
    ///
    /// @return null for any other checkpoint, or if a file has been damaged since
    public @Nullable KeyIndex take(ByteString checkpoint) throws IOException {
        var index = waiting.contains(checkpoint) ? KeyIndex.openBeside(directory, checkpoint) : null;
        if (index == null) {
            discard(checkpoint);
        } else {
            waiting.remove(checkpoint);
        }
        return index;
    }

    /// Deletes the files of a checkpoint from [#add], unless they were taken.
    public void discard(ByteString checkpoint) throws IOException {
        var unused = waiting.remove(checkpoint) ? Checkpoint.decode(checkpoint) : null;
        if (unused != null) {
            delete(unused.files());
        }
    }

    private void delete(List<Checkpoint.RunId> files) throws IOException {
        for (var file : files) {
            directory.delete(file.number());
        }
    }
}
