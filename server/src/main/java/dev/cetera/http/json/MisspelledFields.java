package dev.cetera.http.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import dev.cetera.golang.GoStrconv;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/// Finds, among the unknown members of one JSON object, those that were meant for a field of its message: their names
/// differ from the field's only by case, `_` or a final `s`. etcd ignores them, and so runs a transaction without its
/// `compares`. One is an error only if ignoring it loses a value. Confined to one thread.
final class MisspelledFields {
    private static final Map<Descriptor, Map<String, FieldDescriptor>> FIELDS = new ConcurrentHashMap<>();
    private static final Pattern ZERO = Pattern.compile("-?0(\\.0+)?([eE][-+]?\\d+)?");

    private final Map<String, FieldDescriptor> fieldsByFoldedName;

    /// The first misspelled name of each field that came with a value other than the default.
    private final Map<FieldDescriptor, String> names = new LinkedHashMap<>();

    MisspelledFields(Descriptor type) {
        fieldsByFoldedName = FIELDS.computeIfAbsent(type, MisspelledFields::byFoldedName);
    }

    private static Map<String, FieldDescriptor> byFoldedName(Descriptor type) {
        var fields = new HashMap<String, FieldDescriptor>();
        for (var field : type.getFields()) {
            var name = fold(field.getName());
            fields.put(name, field);
            fields.putIfAbsent(name + "s", field);
            fields.putIfAbsent(name.replaceFirst("s$", ""), field);
        }
        return Map.copyOf(fields);
    }

    private static String fold(String name) {
        return name.replace("_", "").toLowerCase(Locale.ROOT);
    }

    /// Notes an unknown member.
    ///
    /// @param in a cursor at its value, which stays there
    void add(String name, JsonCursor in) {
        var field = fieldsByFoldedName.get(fold(name));
        if (field != null && !isDefault(in.copy(), field)) {
            names.putIfAbsent(field, name);
        }
    }

    /// Fails if a field was given only under a misspelled name.
    ///
    /// @param presentFields has a bit at the index of each field that the object names correctly
    void requireNoneLost(long presentFields) throws MalformedRequestException {
        for (var entry : names.entrySet()) {
            var field = entry.getKey();
            if ((presentFields & (1L << field.getIndex())) == 0) {
                throw MalformedRequestException.ofMisspelling("unknown field " + GoStrconv.quote(entry.getValue())
                        + " in " + field.getContainingType().getFullName() + "; did you mean \"" + field.getName()
                        + "\"?");
            }
        }
    }

    /// Returns whether a value means what the absence of a field does. Lua and PHP cannot tell `{}` from `[]`.
    private static boolean isDefault(JsonCursor in, FieldDescriptor field) {
        boolean isText = field.getJavaType() == JavaType.STRING || field.getJavaType() == JavaType.BYTE_STRING;
        return switch (in.kind()) {
            case NULL -> true;
            case BOOL -> !isText && !in.readBool();
            case NUMBER -> !isText && isZero(in.readRaw(), field);
            case STRING -> {
                var text = in.readRaw();
                yield text.isEmpty() || (!isText && isZero(text, field));
            }
            case ARRAY, OBJECT -> {
                // In a oneof, even an empty message selects an operation.
                boolean selects = field.getJavaType() == JavaType.MESSAGE && field.getRealContainingOneof() != null;
                in.enter();
                yield !selects && !in.hasNext();
            }
        };
    }

    private static boolean isZero(String text, FieldDescriptor field) {
        return ZERO.matcher(text).matches()
                || (field.getJavaType() == JavaType.ENUM
                        && !field.isRepeated()
                        && field.getEnumType().getValues().getFirst().getName().equals(text));
    }
}
