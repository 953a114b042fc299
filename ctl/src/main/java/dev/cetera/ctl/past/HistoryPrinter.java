package dev.cetera.ctl.past;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.console.value.ByteText;
import dev.cetera.console.value.DecodedValue;
import dev.cetera.console.value.LineDiff;
import dev.cetera.ctl.print.DiffPrinter;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Formats the result of `history` piece by piece, so that a long one needs no more heap than two versions. Immutable.
public record HistoryPrinter(Content content) {
    private static final String INDENT = "    ";
    private static final int MAX_DECODED_CHARS = 64 << 20;

    /// What is shown of each version.
    public enum Content {
        VALUE,
        HEX,
        DIFF,
        /// Nothing but its size, because it is a secret.
        HIDDEN
    }

    /// Why there are no older versions.
    public enum End {
        CREATED,
        COMPACTED,
        LIMIT
    }

    /// Returns the lines of a version. Those of its value are indented, so that they cannot pass for another version.
    ///
    /// @param older the version before it; null if that is unknown
    public String text(KeyValue version, @Nullable KeyValue older) {
        var out = new StringBuilder("Revision " + version.getModRevision() + ": ");
        if (version.getVersion() == 0) {
            return out.append("deleted\n").toString();
        }
        out.append("version ").append(version.getVersion());
        out.append(", ").append(GoHumanize.bytes(version.getValue().size()));
        out.append(version.getLease() == 0 ? "\n" : ", lease " + Long.toHexString(version.getLease()) + "\n");
        lines(version, older).forEach(line -> out.append(INDENT).append(line).append('\n'));
        return out.toString();
    }

    private List<String> lines(KeyValue version, @Nullable KeyValue older) {
        var diff = diff(version, older);
        if (diff != null) {
            var lines = DiffPrinter.lines(diff);
            return lines.isEmpty() && version.getVersion() > 1 ? List.of("(the same value)") : lines;
        }
        return switch (content) {
            case HIDDEN -> List.of("(a secret; --secrets shows it)");
            case HEX -> List.of(GoStrconv.hex(version.getValue()));
            case VALUE, DIFF ->
                display(version.getValue().toByteArray()).lines().toList();
        };
    }

    /// Returns text as it is stored, and a binary Kubernetes object as YAML.
    private static String display(byte[] value) {
        if (!ByteText.isPlain(value)) {
            var decoded = new DecodedValue(value);
            if (decoded.kind() != null) {
                return decoded.render(null, MAX_DECODED_CHARS).text();
            }
        }
        return ByteText.ofValue(value);
    }

    /// Returns null if no changes are to be shown, or the previous value is lost.
    private @Nullable LineDiff diff(KeyValue version, @Nullable KeyValue older) {
        if (content != Content.DIFF || (older == null && version.getVersion() > 1)) {
            return null;
        }
        var before = older == null ? ByteString.EMPTY : older.getValue();
        return LineDiff.ofValues(before.toByteArray(), version.getValue().toByteArray());
    }

    /// Returns the last line.
    ///
    /// @param compactRevision 0 if there was no compaction, or it is unknown
    public static String text(End end, long compactRevision) {
        var compaction = "Changes before revision " + compactRevision + " are compacted.";
        return switch (end) {
            case CREATED -> "That version created the key." + (compactRevision > 0 ? " " + compaction : "") + "\n";
            case COMPACTED -> (compactRevision > 0 ? compaction : "Older versions are compacted.") + "\n";
            case LIMIT -> "Older versions are left; raise --limit.\n";
        };
    }

    /// Returns the JSON up to the first version.
    public static String jsonStart(ByteString key) {
        return addBytes(new JsonPrinter().open(), "key", key)
                .name("versions")
                .raw("[")
                .toString();
    }

    /// Returns a version as JSON. Unless it is a secret, it has the exact value also beside the changes.
    public String json(KeyValue version, @Nullable KeyValue older) {
        var json = new JsonPrinter().open().name("revision").raw(version.getModRevision());
        if (version.getVersion() == 0) {
            return json.name("deleted").raw(true).close().toString();
        }
        json.name("version").raw(version.getVersion());
        json.name("bytes").raw(version.getValue().size());
        if (version.getLease() != 0) {
            json.name("lease").text(Long.toHexString(version.getLease()));
        }
        if (content == Content.HIDDEN) {
            return json.name("hidden").raw(true).close().toString();
        }
        addBytes(json, "value", version.getValue());
        var diff = diff(version, older);
        if (diff != null) {
            DiffPrinter.addFields(json, diff);
        }
        return json.close().toString();
    }

    /// Returns the JSON after the last version.
    public static String jsonEnd(End end) {
        var json = new JsonPrinter().raw("]").name("end").text(end.name().toLowerCase(Locale.ROOT));
        return json.close() + "\n";
    }

    /// Adds a field as in an export: text under its name, and anything else as Base64.
    private static JsonPrinter addBytes(JsonPrinter json, String name, ByteString bytes) {
        return ByteText.isPlain(bytes.toByteArray())
                ? json.name(name).text(bytes.toStringUtf8())
                : json.name(name + "Base64").base64(bytes);
    }
}
