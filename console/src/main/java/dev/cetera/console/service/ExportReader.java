package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.service.ExportFile.Entry;
import dev.cetera.console.value.Syntax;
import dev.cetera.text.TextFiles;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Parses and validates an [ExportFile]. Invalid input gives a [ConsoleException], whose message never quotes a value.
/// Confined to one thread.
public final class ExportReader {
    /// Receives the entries of an undo file, which has no size limit, in key order.
    public interface UndoVisitor {
        /// Receives an entry, before the file is known to be valid.
        ///
        /// @param value null for a key that is absent
        /// @param imported the fingerprint of the state that the import gave the key, or empty
        void accept(Key key, @Nullable Value value, String imported) throws IOException;
    }

    private final JsonReader reader;
    private final UndoVisitor undoVisitor;
    private final boolean isOversized;
    private final List<Entry> entries = new ArrayList<>();
    private final Set<String> seenFields = new HashSet<>();
    private final Map<String, byte[]> fields = new HashMap<>();
    private @Nullable Set<Omission> omitted;
    private String cluster = "";

    /// The first and the last key of an undo file.
    private final List<Key> undoBounds = new ArrayList<>();

    private ExportReader(Reader text, UndoVisitor undoVisitor, boolean isOversized) {
        this.reader = new JsonReader(text);
        this.undoVisitor = undoVisitor;
        this.isOversized = isOversized;
        reader.setStrictness(Strictness.STRICT);
    }

    static ExportFile read(byte[] content, UndoVisitor undoVisitor) {
        try {
            return read(new ByteArrayInputStream(content), undoVisitor);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Reads a file. Only an undo file may exceed the limits.
    public static ExportFile read(InputStream in, UndoVisitor undoVisitor) throws IOException {
        var start = in.readNBytes(ExportFile.MAX_BYTES + 1);
        boolean isOversized = start.length > ExportFile.MAX_BYTES;
        try {
            var text = isOversized
                    ? new InputStreamReader(
                            new SequenceInputStream(new ByteArrayInputStream(start), in), UTF_8.newDecoder())
                    : new StringReader(TextFiles.decode(start));
            return new ExportReader(text, undoVisitor, isOversized).readFile();
        } catch (CharacterCodingException e) {
            throw invalid("the file " + TextFiles.NOT_TEXT);
        } catch (MalformedJsonException | EOFException e) {
            throw invalid("the file is not valid JSON: " + Syntax.describeJsonError(e));
        }
    }

    private ExportFile readFile() throws IOException {
        expect(JsonToken.BEGIN_OBJECT, "the file must be a JSON object with the field \"entries\"");
        reader.beginObject();
        while (reader.hasNext()) {
            readField(reader.nextName());
        }
        reader.endObject();
        expect(JsonToken.END_DOCUMENT, "the file has text after its JSON object");
        boolean isUndo = seenFields.contains("undo");
        if (isUndo == seenFields.contains("entries")) {
            throw invalid(isUndo ? "the file has both \"entries\" and \"undo\"" : "the file has no \"entries\"");
        }
        var prefix = Key.of(fields.getOrDefault("prefix", new byte[0]));
        var file = new ExportFile(prefix, omitted, List.copyOf(entries), isUndo, cluster);
        checkKeys(file);
        return file;
    }

    private void readField(String name) throws IOException {
        if (!seenFields.add(name)) {
            throw invalid("the file has \"" + name + "\" twice");
        }
        switch (name) {
            case "revision" -> {
                expect(JsonToken.NUMBER, "\"revision\" must be a number");
                reader.skipValue();
            }
            case "cluster" -> cluster = readText("\"cluster\"");
            case "omitted" -> omitted = readOmissions();
            case "entries" -> readEntries();
            case "undo" -> readUndo();
            case "header", "kvs", "count" ->
                throw invalid("the file is the output of get -w json, which cannot be imported; create one with"
                        + " ceteractl export, or with Export in the console");
            default -> readBytes(name, List.of("prefix"), fields, "the file");
        }
    }

    private Set<Omission> readOmissions() throws IOException {
        var expected = "\"omitted\" must be an array with any of \"secrets\", \"leased\" and \"unreadable\"";
        var omissions = EnumSet.noneOf(Omission.class);
        expect(JsonToken.BEGIN_ARRAY, expected);
        reader.beginArray();
        while (reader.hasNext()) {
            expect(JsonToken.STRING, expected);
            var name = reader.nextString();
            omissions.add(Stream.of(Omission.values())
                    .filter(omission -> omission.text().equals(name))
                    .findFirst()
                    .orElseThrow(() -> invalid(expected)));
        }
        reader.endArray();
        return Set.copyOf(omissions);
    }

    private void readEntries() throws IOException {
        if (isOversized) {
            throw new ConsoleException(Reason.TOO_LARGE, "the file is larger than 16 MiB");
        }
        expect(JsonToken.BEGIN_ARRAY, "\"entries\" must be an array");
        reader.beginArray();
        while (reader.hasNext()) {
            if (entries.size() == ExportFile.MAX_KEYS) {
                throw new ConsoleException(
                        Reason.TOO_LARGE, "the file has more than " + ExportFile.MAX_KEYS + " entries");
            }
            var location = "entry " + (entries.size() + 1);
            readEntry(location, (key, value, imported) -> {
                if (value == null || !imported.isEmpty()) {
                    throw invalid(location + " has a field that only an undo file may have");
                }
                entries.add(new Entry(key, value));
            });
        }
        reader.endArray();
    }

    private void readUndo() throws IOException {
        expect(JsonToken.BEGIN_ARRAY, "\"undo\" must be an array");
        reader.beginArray();
        for (long number = 1; reader.hasNext(); number++) {
            var location = "entry " + number;
            readEntry(location, (key, value, imported) -> {
                if (!undoBounds.isEmpty() && undoBounds.getLast().compareTo(key) >= 0) {
                    throw invalid(location + " (" + ExportFile.quote(key) + ") is repeated or not in key order");
                }
                if (undoBounds.size() == 2) {
                    undoBounds.removeLast();
                }
                undoBounds.add(key);
                undoVisitor.accept(key, value, imported);
            });
        }
        reader.endArray();
    }

    private void readEntry(String location, UndoVisitor receiver) throws IOException {
        var entry = new HashMap<String, byte[]>();
        boolean isAbsent = false;
        var imported = "";
        expect(JsonToken.BEGIN_OBJECT, location + " must be an object");
        reader.beginObject();
        while (reader.hasNext()) {
            var name = reader.nextName();
            if (name.equals("absent")) {
                expect(JsonToken.BOOLEAN, "\"absent\" of " + location + " must be true");
                isAbsent = reader.nextBoolean();
            } else if (name.equals("imported")) {
                imported = readText("\"imported\" of " + location);
            } else {
                readBytes(name, List.of("key", "value"), entry, location);
            }
        }
        reader.endObject();
        var key = entry.get("key");
        var value = entry.get("value");
        if (key == null || key.length == 0) {
            throw invalid(location + " has no key");
        }
        if (isAbsent == (value != null)) {
            throw invalid(location + (isAbsent ? " has a value and is marked as absent" : " has no value"));
        }
        receiver.accept(Key.of(key), value == null ? null : Value.of(value), imported);
    }

    /// Reads a text or Base64 field into `target`, under its name without the suffix.
    private void readBytes(String name, List<String> allowed, Map<String, byte[]> target, String location)
            throws IOException {
        boolean base64 = name.endsWith(ExportWriter.BASE64);
        var field = base64 ? name.substring(0, name.length() - ExportWriter.BASE64.length()) : name;
        if (!allowed.contains(field)) {
            throw invalid(location + " has the unknown field \"" + ExportFile.quote(Key.of(name)) + "\"");
        }
        if (target.containsKey(field)) {
            throw invalid(location + " has more than one " + field);
        }
        var subject = "\"" + name + "\" of " + location;
        var text = readText(subject);
        try {
            target.put(
                    field,
                    base64
                            ? Base64.getDecoder().decode(text.replace("\r", "").replace("\n", ""))
                            : text.getBytes(UTF_8));
        } catch (IllegalArgumentException e) {
            throw invalid(subject + " is not Base64");
        }
    }

    private String readText(String subject) throws IOException {
        expect(JsonToken.STRING, subject + " must be a string");
        return reader.nextString();
    }

    private void checkKeys(ExportFile file) {
        var outside = " is outside the file's prefix " + ExportFile.quote(file.prefix());
        var seenKeys = new HashSet<Key>();
        for (int i = 0; i < entries.size(); i++) {
            var key = entries.get(i).key();
            if (!key.startsWith(file.prefix())) {
                throw invalid(file.describe(i) + outside);
            }
            if (!seenKeys.add(key)) {
                throw invalid(file.describe(i) + " repeats the key of an earlier entry");
            }
        }
        for (var key : undoBounds) {
            if (!key.startsWith(file.prefix())) {
                throw invalid("the key " + ExportFile.quote(key) + outside);
            }
        }
    }

    private void expect(JsonToken token, String message) throws IOException {
        if (reader.peek() != token) {
            throw invalid(message);
        }
    }

    private static ConsoleException invalid(String message) {
        return new ConsoleException(Reason.BAD_REQUEST, message);
    }
}
