package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import dev.cetera.console.value.Syntax;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/// The contents of an export file, and its JSON format. A key, value or prefix that is not plain text is written in
/// Base64, in a field whose name ends with `Base64`. Error messages never quote a value. Immutable.
///
/// @param prefix the prefix of all keys
public record ExportFile(Key prefix, List<Entry> entries) {
    /// The size limit of both exports and imports, so that every export can be imported.
    public static final int MAX_BYTES = 16 << 20;

    static final int MAX_KEYS = 20_000;
    static final String FOOTER = "\n  ]\n}\n";

    private static final String BASE64 = "Base64";
    private static final int MAX_QUOTED_BYTES = 200;

    /// A key and its value.
    public record Entry(Key key, Value value) {}

    static String header(Key prefix, long revision) {
        return "{\n  " + field("prefix", prefix.bytes()) + ",\n  \"revision\": " + revision + ",\n  \"entries\": [";
    }

    static String entry(KeyValue pair, boolean isFirst) {
        return (isFirst ? "" : ",") + "\n    {" + field("key", pair.key().bytes()) + ", "
                + field("value", pair.value().bytes()) + "}";
    }

    private static String field(String name, byte[] bytes) {
        return ByteText.isPlain(bytes)
                ? "\"" + name + "\": " + new JsonPrimitive(new String(bytes, UTF_8))
                : "\"" + name + BASE64 + "\": \"" + Base64.getEncoder().encodeToString(bytes) + "\"";
    }

    /// Parses and validates a whole file.
    public static ExportFile parse(byte[] content) {
        try {
            var text = UTF_8.newDecoder().decode(ByteBuffer.wrap(content)).toString();
            var reader = new JsonReader(new StringReader(text));
            reader.setStrictness(Strictness.STRICT);
            var file = readFile(reader);
            expect(reader, JsonToken.END_DOCUMENT, "the file has text after its JSON object");
            file.checkKeys();
            return file;
        } catch (CharacterCodingException e) {
            throw invalid("the file is not UTF-8");
        } catch (IOException e) {
            throw invalid("the file is not valid JSON: " + Syntax.describeJsonError(e));
        }
    }

    private static ExportFile readFile(JsonReader reader) throws IOException {
        var fields = new HashMap<String, byte[]>();
        List<Entry> entries = null;
        expect(reader, JsonToken.BEGIN_OBJECT, "the file must be a JSON object with the field \"entries\"");
        reader.beginObject();
        while (reader.hasNext()) {
            var name = reader.nextName();
            if (name.equals("revision")) {
                expect(reader, JsonToken.NUMBER, "\"revision\" must be a number");
                reader.skipValue();
            } else if (!name.equals("entries")) {
                readBytes(reader, name, List.of("prefix"), fields, "the file");
            } else if (entries == null) {
                entries = readEntries(reader);
            } else {
                throw invalid("the file has \"entries\" twice");
            }
        }
        reader.endObject();
        if (entries == null) {
            throw invalid("the file has no \"entries\"");
        }
        return new ExportFile(Key.of(fields.getOrDefault("prefix", new byte[0])), entries);
    }

    private static List<Entry> readEntries(JsonReader reader) throws IOException {
        var entries = new ArrayList<Entry>();
        expect(reader, JsonToken.BEGIN_ARRAY, "\"entries\" must be an array");
        reader.beginArray();
        while (reader.hasNext()) {
            if (entries.size() == MAX_KEYS) {
                throw new ConsoleException(Reason.TOO_LARGE, "the file has more than " + MAX_KEYS + " entries");
            }
            entries.add(readEntry(reader, "entry " + (entries.size() + 1)));
        }
        reader.endArray();
        return List.copyOf(entries);
    }

    private static Entry readEntry(JsonReader reader, String location) throws IOException {
        var fields = new HashMap<String, byte[]>();
        expect(reader, JsonToken.BEGIN_OBJECT, location + " must be an object");
        reader.beginObject();
        while (reader.hasNext()) {
            readBytes(reader, reader.nextName(), List.of("key", "value"), fields, location);
        }
        reader.endObject();
        var key = fields.get("key");
        var value = fields.get("value");
        if (key == null || key.length == 0) {
            throw invalid(location + " has no key");
        }
        if (value == null) {
            throw invalid(location + " has no value");
        }
        return new Entry(Key.of(key), Value.of(value));
    }

    /// Reads a text or Base64 field into `fields`, under its name without the suffix.
    private static void readBytes(
            JsonReader reader, String name, List<String> allowed, Map<String, byte[]> fields, String location)
            throws IOException {
        boolean base64 = name.endsWith(BASE64);
        var field = base64 ? name.substring(0, name.length() - BASE64.length()) : name;
        if (!allowed.contains(field)) {
            throw invalid(location + " has the unknown field \"" + quote(Key.of(name)) + "\"");
        }
        if (fields.containsKey(field)) {
            throw invalid(location + " has more than one " + field);
        }
        var subject = "\"" + name + "\" of " + location;
        expect(reader, JsonToken.STRING, subject + " must be a string");
        var text = reader.nextString();
        try {
            fields.put(field, base64 ? Base64.getDecoder().decode(text) : text.getBytes(UTF_8));
        } catch (IllegalArgumentException e) {
            throw invalid(subject + " is not Base64");
        }
    }

    private void checkKeys() {
        var seenKeys = new HashSet<Key>();
        for (int i = 0; i < entries.size(); i++) {
            var key = entries.get(i).key();
            if (!key.startsWith(prefix)) {
                throw invalid(describe(i) + " is outside the file's prefix " + quote(prefix));
            }
            if (!seenKeys.add(key)) {
                throw invalid(describe(i) + " repeats the key of an earlier entry");
            }
        }
    }

    /// Returns a copy in which `target` replaces the prefix of every key.
    public ExportFile movedTo(Key target) {
        if ((long) (target.length() - prefix.length()) * entries.size() > MAX_BYTES) {
            throw new ConsoleException(Reason.TOO_LARGE, "the prefix adds more than 16 MiB to the keys");
        }
        var moved = entries.stream()
                .map(entry -> new Entry(target.plus(entry.key().without(prefix.length())), entry.value()))
                .toList();
        return new ExportFile(target, moved);
    }

    /// Names an entry for an error message.
    String describe(int index) {
        return "entry " + (index + 1) + " (" + quote(entries.get(index).key()) + ")";
    }

    /// Returns the start of a key as text.
    static String quote(Key key) {
        return ByteText.of(RangeCursor.truncate(key, MAX_QUOTED_BYTES)) + (key.length() > MAX_QUOTED_BYTES ? "…" : "");
    }

    private static void expect(JsonReader reader, JsonToken token, String message) throws IOException {
        if (reader.peek() != token) {
            throw invalid(message);
        }
    }

    private static ConsoleException invalid(String message) {
        return new ConsoleException(Reason.BAD_REQUEST, message);
    }
}
