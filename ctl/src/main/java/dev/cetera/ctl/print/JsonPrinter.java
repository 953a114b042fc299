package dev.cetera.ctl.print;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.golang.GoJson;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Prints protobuf messages as Go's `encoding/json` prints etcd's: field names from the proto file, numbers and enums
/// as numbers, bytes in Base64, and zero values omitted. Confined to one thread.
public final class JsonPrinter {
    private static final int PART_CHARS = 1 << 15;

    private final StringBuilder out = new StringBuilder();
    private boolean isFirstField = true;
    private boolean protoOneofNames;
    private boolean hexIds;

    /// Receives the text after each part of a long list; null to keep all of it.
    private @Nullable Output destination;

    /// Writes a message as one line, without holding all of its text.
    static void print(Message message, Output destination) {
        var json = new JsonPrinter();
        json.destination = destination;
        destination.line(json.message(message).toString());
    }

    public static String of(Message message) {
        var json = new JsonPrinter();
        json.message(message);
        return json.toString();
    }

    /// Returns a printer that names the chosen field of a oneof as the proto file does, not as Go does.
    static JsonPrinter withProtoOneofNames() {
        var json = new JsonPrinter();
        json.protoOneofNames = true;
        return json;
    }

    /// Returns a printer that writes member and cluster IDs as hexadecimal strings.
    static JsonPrinter withHexIds() {
        var json = new JsonPrinter();
        json.hexIds = true;
        return json;
    }

    /// Begins an object.
    public JsonPrinter open() {
        out.append('{');
        isFirstField = true;
        return this;
    }

    public JsonPrinter close() {
        out.append('}');
        isFirstField = false;
        return this;
    }

    public JsonPrinter name(String name) {
        if (!isFirstField) {
            out.append(',');
        }
        isFirstField = false;
        text(name);
        out.append(':');
        return this;
    }

    /// Appends a number, a boolean or JSON text unchanged.
    public JsonPrinter raw(Object value) {
        out.append(value);
        isFirstField = false;
        return this;
    }

    public JsonPrinter unsigned(long value) {
        return raw(Long.toUnsignedString(value));
    }

    public JsonPrinter base64(ByteString bytes) {
        out.append('"').append(Base64.getEncoder().encodeToString(bytes.toByteArray()));
        return raw("\"");
    }

    /// Appends a quoted string, with HTML characters escaped.
    public JsonPrinter text(String value) {
        GoJson.quote(out, value);
        return this;
    }

    public JsonPrinter message(Message message) {
        open();
        fields(message);
        return close();
    }

    /// Appends a message's fields to the open object.
    public JsonPrinter fields(Message message) {
        var printedOneofs = new java.util.HashSet<Object>();
        for (var field : message.getDescriptorForType().getFields()) {
            var oneof = field.getRealContainingOneof();
            if (oneof == null) {
                field(message, field);
            } else if (printedOneofs.add(oneof)) {
                var setField = message.getOneofFieldDescriptor(oneof);
                name(goName(oneof.getName()));
                if (setField == null) {
                    raw("null");
                } else {
                    open().name(protoOneofNames ? setField.getName() : goName(setField.getName()))
                            .value(setField, message.getField(setField));
                    close();
                }
            }
        }
        return this;
    }

    private void field(Message message, FieldDescriptor field) {
        if (field.isRepeated()) {
            var values = (List<?>) message.getField(field);
            if (!values.isEmpty()) {
                name(field.getName());
                list(field, values);
            }
        } else if (field.hasPresence() ? message.hasField(field) : !isZero(message, field)) {
            name(field.getName()).value(field, message.getField(field));
        }
    }

    private static boolean isZero(Message message, FieldDescriptor field) {
        return message.getField(field).equals(field.getDefaultValue());
    }

    private void list(FieldDescriptor field, List<?> values) {
        out.append('[');
        for (int i = 0; i < values.size(); i++) {
            if (i > 0) {
                out.append(',');
            }
            if (values.get(i) instanceof KeyValue keyValue) {
                keyValue(keyValue);
            } else {
                value(field, values.get(i));
            }
            if (destination != null && out.length() > PART_CHARS) {
                destination.print(out.toString());
                out.setLength(0);
            }
        }
        out.append(']');
        isFirstField = false;
    }

    /// Does what [#message] does, without reflection, which would take most of the time of a long list.
    private void keyValue(KeyValue keyValue) {
        open();
        bytesField("\"key\":", keyValue.getKey());
        numberField("\"create_revision\":", keyValue.getCreateRevision());
        numberField("\"mod_revision\":", keyValue.getModRevision());
        numberField("\"version\":", keyValue.getVersion());
        bytesField("\"value\":", keyValue.getValue());
        numberField("\"lease\":", keyValue.getLease());
        close();
    }

    private void bytesField(String label, ByteString bytes) {
        if (!bytes.isEmpty()) {
            out.append(isFirstField ? "" : ",").append(label);
            base64(bytes);
        }
    }

    private void numberField(String label, long number) {
        if (number != 0) {
            out.append(isFirstField ? "" : ",").append(label).append(number);
            isFirstField = false;
        }
    }

    private JsonPrinter value(FieldDescriptor field, Object value) {
        return switch (value) {
            case Message message -> message(message);
            case ByteString bytes -> base64(bytes);
            case String text -> {
                text(text);
                isFirstField = false;
                yield this;
            }
            case com.google.protobuf.Descriptors.EnumValueDescriptor enumValue -> raw(enumValue.getNumber());
            case Long id
            when hexIds && List.of("ID", "cluster_id", "member_id").contains(field.getName()) ->
                raw("\"" + Long.toHexString(id) + "\"");
            case Long number -> field.getType() == FieldDescriptor.Type.UINT64 ? unsigned(number) : raw(number);
            case Integer number ->
                field.getType() == FieldDescriptor.Type.UINT32 ? raw(Integer.toUnsignedString(number)) : raw(number);
            default -> raw(value);
        };
    }

    /// Converts a proto name to its Go name, such as `response_delete_range` to `ResponseDeleteRange`.
    private static String goName(String name) {
        var out = new StringBuilder();
        for (var part : name.split("_", -1)) {
            out.append(Character.toUpperCase(part.charAt(0))).append(part, 1, part.length());
        }
        return out.toString();
    }

    @Override
    public String toString() {
        return out.toString();
    }
}
