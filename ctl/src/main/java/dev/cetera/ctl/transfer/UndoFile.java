package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ExportWriter;
import dev.cetera.ctl.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The file that holds the earlier state of each key that an import changes, secrets included. It is never overwritten,
/// because a repeated job would save the new state. Immutable.
///
/// @param cluster the hexadecimal ID of the cluster
public record UndoFile(Path path, ByteString prefix, String cluster) {
    private static final int FINGERPRINT_BYTES = 16;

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

    /// Returns what an entry records of the state that the import gives its key, so that a rollback notices a later
    /// write also after a compaction.
    ///
    /// @param value null if the key is absent
    public static String fingerprint(@Nullable ByteString value) {
        return value == null
                ? "absent"
                : HexFormat.of().formatHex(SnapshotFile.sha256().digest(value.toByteArray()), 0, FINGERPRINT_BYTES);
    }

    static boolean isState(@Nullable ByteString fingerprint, @Nullable ByteString value) {
        return ByteString.copyFromUtf8(fingerprint(value)).equals(fingerprint);
    }

    /// Writes and syncs the file, which must not exist.
    public void write(ImportPlan plan) throws IOException {
        try (var file = new PendingFile(path)) {
            var writer = ExportWriter.ofUndo(file.out(), Key.of(prefix.asReadOnlyByteBuffer()), cluster);
            plan.changes()
                    .forEach(change -> writer.addUndo(
                            Key.of(change.key().asReadOnlyByteBuffer()),
                            change.before() == null ? null : change.before().toByteArray(),
                            fingerprint(change.after())));
            writer.finish();
            file.create();
        }
    }

    /// Compares the existing file with a plan.
    public Match match(ImportPlan plan, Path scratch) throws IOException {
        if (!Files.isRegularFile(path)) {
            return Match.OTHER;
        }
        try (var file = KeyFile.read(path, UnaryOperator.identity(), scratch)) {
            var differs = new AtomicBoolean(!file.content().isUndo()
                    || !file.prefix().equals(prefix)
                    || !file.content().cluster().equals(cluster));
            var isWider = new AtomicBoolean();
            var entries = file.entries().cursor();
            plan.changes().forEach(change -> {
                var entry = entries.seek(change.key(), _ -> isWider.set(true));
                if (entry == null
                        || !Objects.equals(entry.after(), change.before())
                        || !isState(entry.before(), change.after())) {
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
