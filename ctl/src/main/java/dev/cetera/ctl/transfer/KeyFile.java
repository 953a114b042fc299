package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.service.ExportReader;
import dev.cetera.ctl.backup.revert.LivePrefix;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// An export file or an undo file that has been read whole. Immutable.
///
/// @param entries the state that the file gives each of its keys, in [Change#after]
public record KeyFile(ExportFile content, Changes entries) implements Closeable {
    /// Reads and validates a file.
    ///
    /// @param placement checks the file's keys, or moves them to another prefix
    /// @throws ConsoleException if the file is invalid
    public static KeyFile read(Path path, UnaryOperator<ExportFile> placement, Path scratch) throws IOException {
        var entries = new Changes(scratch);
        try (var in = Files.newInputStream(path)) {
            var content = placement.apply(ExportReader.read(in, (key, value) -> entries.add(entry(key, value))));
            for (var entry : content.entries().stream()
                    .sorted(Comparator.comparing(ExportFile.Entry::key))
                    .toList()) {
                entries.add(entry(entry.key(), entry.value()));
            }
            return new KeyFile(content, entries);
        } catch (IOException | RuntimeException e) {
            entries.close();
            throw e;
        }
    }

    private static Change entry(Key key, @Nullable Value value) {
        return new Change(
                ByteString.copyFrom(key.buffer()), null, value == null ? null : ByteString.copyFrom(value.buffer()), 0);
    }

    public ByteString prefix() {
        return ByteString.copyFrom(content.prefix().buffer());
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
