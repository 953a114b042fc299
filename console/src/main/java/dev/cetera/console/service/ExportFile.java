package dev.cetera.console.service;

import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The contents of an export file, which [ExportWriter] writes and [ExportReader] reads. Immutable.
///
/// @param prefix the prefix of all keys; empty if the file names none
/// @param omitted null if the file does not say what it lacks
/// @param isUndo whether this is the undo file of an import, whose entries are not held here
/// @param cluster the hexadecimal ID of the cluster to which an undo file belongs; empty if the file names none
public record ExportFile(
        Key prefix, @Nullable Set<Omission> omitted, List<Entry> entries, boolean isUndo, String cluster) {
    /// The size limit of an import, and of the console's export.
    public static final int MAX_BYTES = 16 << 20;

    public static final int MAX_KEYS = 20_000;

    private static final int MAX_QUOTED_BYTES = 200;

    /// A key and its value.
    public record Entry(Key key, Value value) {}

    /// Parses and validates a whole file, and refuses an undo file.
    public static ExportFile parse(byte[] content) {
        return ExportReader.read(content, (_, _, _) -> {
            throw new ConsoleException(Reason.BAD_REQUEST, "this is an undo file; apply it with ceteractl import");
        });
    }

    /// Returns whether the file says that it has the secrets of its prefix.
    public boolean includesSecrets() {
        return omitted != null && !omitted.contains(Omission.SECRETS);
    }

    /// Returns a copy in which `target` replaces the prefix of every key.
    public ExportFile movedTo(Key target) {
        if ((long) (target.length() - prefix.length()) * entries.size() > MAX_BYTES) {
            throw new ConsoleException(Reason.TOO_LARGE, "the prefix adds more than 16 MiB to the keys");
        }
        var moved = entries.stream()
                .map(entry -> new Entry(target.plus(entry.key().without(prefix.length())), entry.value()))
                .toList();
        return new ExportFile(target, omitted, moved, isUndo, cluster);
    }

    /// Names an entry for an error message.
    public String describe(int index) {
        return "entry " + (index + 1) + " (" + quote(entries.get(index).key()) + ")";
    }

    /// Returns the start of a key as text.
    public static String quote(Key key) {
        return ByteText.of(RangeCursor.truncate(key, MAX_QUOTED_BYTES)) + (key.length() > MAX_QUOTED_BYTES ? "…" : "");
    }
}
