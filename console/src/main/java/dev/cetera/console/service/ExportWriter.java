package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.Key;
import dev.cetera.console.value.ByteText;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Base64;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Writes an [ExportFile] as JSON, with one entry per line, and counts the keys that it omits. A key, value or prefix
/// that is not plain text is written in Base64, in a field whose name ends with `Base64`. Nothing is written before the
/// first entry. Confined to one thread.
public final class ExportWriter {
    static final String BASE64 = "Base64";

    private final OutputStream out;
    private final Key prefix;
    private final Set<Omission> omitted;

    /// The text between the prefix and the first entry.
    private final String header;

    private long bytes;
    private long keys;
    private long omittedSecrets;
    private long omittedLeased;

    private ExportWriter(OutputStream out, Key prefix, Set<Omission> omitted, String header) {
        this.out = out;
        this.prefix = prefix;
        this.omitted = omitted;
        this.header = header;
    }

    /// Starts an export.
    ///
    /// @param revision 0 to leave it out, so that the same keys give the same file
    public static ExportWriter ofExport(OutputStream out, Key prefix, long revision, Set<Omission> omitted) {
        var names = omitted.stream()
                .sorted()
                .map(omission -> '"' + omission.text() + '"')
                .collect(Collectors.joining(", "));
        var header = (revision == 0 ? "" : ",\n  \"revision\": " + revision) + ",\n  \"omitted\": [" + names
                + "],\n  \"entries\": [";
        return new ExportWriter(out, prefix, omitted, header);
    }

    /// Starts an undo file, which lists keys in their order.
    public static ExportWriter ofUndo(OutputStream out, Key prefix, String cluster) {
        return new ExportWriter(out, prefix, Set.of(), ",\n  \"cluster\": \"" + cluster + "\",\n  \"undo\": [");
    }

    /// Writes an entry of an export, or counts it as omitted.
    public void add(Key key, byte[] value, long lease) throws IOException {
        if (omitted.contains(Omission.SECRETS) && Values.isSecret(key)) {
            omittedSecrets++;
        } else if (omitted.contains(Omission.LEASED) && lease != 0) {
            omittedLeased++;
        } else {
            writeEntry(key, field("value", value), "}");
        }
    }

    /// Writes an entry of an undo file.
    ///
    /// @param value the earlier value; null if the key was absent
    /// @param imported the fingerprint of the state that the import gives the key
    public void addUndo(Key key, byte @Nullable [] value, String imported) throws IOException {
        var state = value == null ? "\"absent\": true".getBytes(UTF_8) : field("value", value);
        writeEntry(key, state, ", \"imported\": \"" + imported + "\"}");
    }

    private void writeEntry(Key key, byte[] state, String end) throws IOException {
        if (keys == 0) {
            writeHeader();
        }
        write(keys++ == 0 ? "\n    {" : ",\n    {");
        write(field("key", key.bytes()));
        write(", ");
        write(state);
        write(end);
    }

    /// Completes the file, and flushes it.
    public void finish() throws IOException {
        if (keys == 0) {
            writeHeader();
        }
        write("\n  ]\n}\n");
        out.flush();
    }

    public long bytes() {
        return bytes;
    }

    public long keys() {
        return keys;
    }

    public long omittedSecrets() {
        return omittedSecrets;
    }

    public long omittedLeased() {
        return omittedLeased;
    }

    private void writeHeader() throws IOException {
        write("{\n  ");
        write(field("prefix", prefix.bytes()));
        write(header);
    }

    private void write(String text) throws IOException {
        write(text.getBytes(UTF_8));
    }

    private void write(byte[] text) throws IOException {
        out.write(text);
        bytes += text.length;
    }

    /// Returns a JSON field that holds any bytes, in UTF-8.
    public static byte[] field(String name, byte[] content) {
        boolean isPlain = ByteText.isPlain(content);
        var start = ("\"" + name + (isPlain ? "" : BASE64) + "\": \"").getBytes(UTF_8);
        var text = isPlain ? escape(content) : Base64.getEncoder().encode(content);
        var field = Arrays.copyOf(start, start.length + text.length + 1);
        System.arraycopy(text, 0, field, start.length, text.length);
        field[field.length - 1] = '"';
        return field;
    }

    /// Plain text has only four characters that JSON must escape. This saves decoding and encoding each value again.
    private static byte[] escape(byte[] plain) {
        var escaped = new byte[2 * plain.length];
        int length = 0;
        for (byte b : plain) {
            if (b == '"' || b == '\\' || b == '\n' || b == '\t') {
                escaped[length++] = '\\';
                escaped[length++] = b == '\n' ? (byte) 'n' : b == '\t' ? (byte) 't' : b;
            } else {
                escaped[length++] = b;
            }
        }
        return Arrays.copyOf(escaped, length);
    }
}
