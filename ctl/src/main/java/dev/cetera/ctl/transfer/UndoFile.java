package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ExportWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/// The file that holds the earlier state of each key that an import changes, secrets included. It is never overwritten,
/// because a repeated job would save the new state. Immutable.
public record UndoFile(Path path) {
    /// How an existing file relates to a plan.
    public enum Match {
        /// It undoes exactly this plan, as after an attempt that wrote no key.
        SAME,
        /// It also lists other keys, as after batches that stopped midway.
        WIDER,
        OTHER
    }

    public boolean exists() {
        return Files.exists(path);
    }

    /// Writes and syncs the file, which must not exist.
    public void write(ImportPlan plan, ByteString prefix) throws IOException {
        try (var file = new PendingFile(path)) {
            var writer = ExportWriter.ofUndo(file.out(), Key.of(prefix.asReadOnlyByteBuffer()));
            plan.changes()
                    .forEach(change -> writer.add(
                            Key.of(change.key().asReadOnlyByteBuffer()),
                            change.before() == null ? null : change.before().toByteArray(),
                            0));
            writer.finish();
            file.create();
        }
    }

    /// Compares the existing file with a plan.
    public Match match(ImportPlan plan, ByteString prefix, Path scratch) throws IOException {
        if (!Files.isRegularFile(path)) {
            return Match.OTHER;
        }
        try (var file = KeyFile.read(path, UnaryOperator.identity(), scratch)) {
            var differs =
                    new AtomicBoolean(!file.content().isUndo() || !file.prefix().equals(prefix));
            var isWider = new AtomicBoolean();
            var entries = file.entries().cursor();
            plan.changes().forEach(change -> {
                var entry = entries.seek(change.key(), _ -> isWider.set(true));
                if (entry == null || !Objects.equals(entry.after(), change.before())) {
                    differs.set(true);
                }
            });
            var _ = entries.seek(null, _ -> isWider.set(true));
            if (differs.get()) {
                return Match.OTHER;
            }
            return isWider.get() ? Match.WIDER : Match.SAME;
        } catch (ConsoleException _) {
            return Match.OTHER;
        }
    }
}
