package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.service.ExportReader;
import dev.cetera.console.service.Omission;
import dev.cetera.console.service.Values;
import dev.cetera.ctl.backup.revert.LivePrefix;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// An export file or an undo file that has been read whole. Immutable.
///
/// @param entries the state that the file gives each of its keys, in [Change#after]; in an undo file,
///     [Change#before] is the [fingerprint][UndoFile#fingerprint] of the state that the import gave it
/// @param hasMovedSecrets whether a move has given secrets names that do not show what they are
public record KeyFile(ExportFile content, Changes entries, boolean hasMovedSecrets) implements Closeable {
    /// Reads and validates a file.
    ///
    /// @param placement checks the file's keys, or moves them to another prefix
    /// @throws ConsoleException if the file is invalid
    public static KeyFile read(Path path, UnaryOperator<ExportFile> placement, Path scratch) throws IOException {
        var entries = new Changes(scratch);
        try (var in = Files.newInputStream(path)) {
            var original = ExportReader.read(in, (key, value, imported) -> entries.add(entry(key, value, imported)));
            var content = placement.apply(original);
            for (var entry : content.entries().stream()
                    .sorted(Comparator.comparing(ExportFile.Entry::key))
                    .toList()) {
                entries.add(entry(entry.key(), entry.value(), ""));
            }
            return new KeyFile(content, entries, secrets(content) < secrets(original));
        } catch (IOException | RuntimeException e) {
            entries.close();
            throw e;
        }
    }

    private static long secrets(ExportFile file) {
        return file.entries().stream()
                .filter(entry -> Values.isSecret(entry.key()))
                .count();
    }

    private static Change entry(Key key, @Nullable Value value, String imported) {
        return new Change(
                ByteString.copyFrom(key.buffer()),
                imported.isEmpty() ? null : ByteString.copyFromUtf8(imported),
                value == null ? null : ByteString.copyFrom(value.buffer()),
                0);
    }

    public ByteString prefix() {
        return ByteString.copyFrom(content.prefix().buffer());
    }

    /// Returns why the keys that the file lacks must not be deleted.
    public Optional<String> reasonNotToPrune() {
        var omitted = content.omitted();
        if (content.isUndo()) {
            return Optional.of("is an undo file, which lists the keys to delete itself");
        }
        if (omitted == null) {
            return Optional.of("has no \"omitted\" field, which says what an export left out");
        }
        return omitted.contains(Omission.UNREADABLE)
                ? Optional.of("lacks the keys that its user could not read")
                : Optional.empty();
    }

    /// Returns whether a key that the file lacks did not exist at the export, as far as the file says.
    public boolean wouldInclude(ByteString key) {
        return !content.isUndo() && (content.includesSecrets() || !Change.isSecret(key));
    }

    /// Passes on the keys that have a value.
    public void forEachKey(LivePrefix.Visitor visitor) throws IOException {
        entries.forEach(entry -> {
            if (entry.after() != null) {
                visitor.accept(KeyValue.newBuilder()
                        .setKey(entry.key())
                        .setValue(entry.after())
                        .build());
            }
        });
    }

    @Override
    public void close() throws IOException {
        entries.close();
    }
}
