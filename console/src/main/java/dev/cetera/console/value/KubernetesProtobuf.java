package dev.cetera.console.value;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.console.value.KubernetesSchema.Field;
import dev.cetera.console.value.KubernetesSchema.Shape;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Decodes Kubernetes' storage format: `k8s\0`, then a protobuf envelope with the object's type and its message.
/// Fields that [KubernetesSchema] does not name appear under their numbers, with a guessed type. Stateless.
final class KubernetesProtobuf {
    private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");
    private static final String UNKNOWN = "";
    private static final int MAX_DEPTH = 32;

    private KubernetesProtobuf() {}

    static boolean matches(byte[] value) {
        return value.length >= MAGIC.size()
                && ByteString.copyFrom(value, 0, MAGIC.size()).equals(MAGIC);
    }

    /// Returns the API version and kind, which are the first field of the envelope, or null if `valuePrefix` lacks
    /// them.
    static @Nullable String type(byte[] valuePrefix) {
        if (!matches(valuePrefix)) {
            return null;
        }
        try {
            var in = CodedInputStream.newInstance(valuePrefix, MAGIC.size(), valuePrefix.length - MAGIC.size());
            var _ = in.readTag();
            var type = UnknownFieldSet.parseFrom(in.readBytes());
            return bytes(type, 2).toStringUtf8() + " (" + bytes(type, 1).toStringUtf8() + ")";
        } catch (IOException e) {
            return null;
        }
    }

    /// Returns the object in a value that [#matches], or null if it is malformed.
    static @Nullable JsonObject decode(byte[] value) {
        try {
            var envelope = UnknownFieldSet.parseFrom(ByteString.copyFrom(value).substring(MAGIC.size()));
            var type = UnknownFieldSet.parseFrom(bytes(envelope, 1));
            var apiVersion = bytes(type, 1).toStringUtf8();
            var kind = bytes(type, 2).toStringUtf8();
            var object = new JsonObject();
            object.addProperty("apiVersion", apiVersion);
            object.addProperty("kind", kind);
            var message = KubernetesSchema.has(apiVersion + "/" + kind) ? apiVersion + "/" + kind : "Object";
            addFields(object, message, UnknownFieldSet.parseFrom(bytes(envelope, 2)), 0);
            return object;
        } catch (InvalidProtocolBufferException | DateTimeException | ArithmeticException e) {
            return null;
        }
    }

    private static void addFields(JsonObject object, String message, UnknownFieldSet fields, int depth)
            throws InvalidProtocolBufferException {
        for (var entry : fields.asMap().entrySet()) {
            var field = Objects.requireNonNullElseGet(
                    KubernetesSchema.field(message, entry.getKey()),
                    () -> new Field("#" + entry.getKey(), Shape.SINGLE, UNKNOWN));
            if (field.name().isEmpty()) {
                addFields(object, field.type(), UnknownFieldSet.parseFrom(bytes(fields, entry.getKey())), depth + 1);
            } else if (field.shape() == Shape.MAP) {
                object.add(field.name(), map(field.type(), entry.getValue().getLengthDelimitedList(), depth));
            } else {
                var values = values(field.type(), entry.getValue(), depth);
                if (field.shape() == Shape.LIST || values.size() > 1) {
                    object.add(field.name(), values);
                } else if (!values.isEmpty() && !isUnset(values.get(0), field.shape())) {
                    object.add(field.name(), values.get(0));
                }
            }
        }
    }

    /// Returns whether a field has its unset value. Kubernetes serializes such fields too.
    private static boolean isUnset(JsonElement value, Shape shape) {
        if (!(value instanceof JsonPrimitive primitive)) {
            return value.isJsonNull();
        }
        var text = primitive.getAsString();
        return text.isEmpty() || (shape == Shape.OMITTED_IF_ZERO && (text.equals("0") || text.equals("false")));
    }

    private static JsonObject map(String type, List<ByteString> entries, int depth)
            throws InvalidProtocolBufferException {
        var map = new JsonObject();
        for (var bytes : entries) {
            var entry = UnknownFieldSet.parseFrom(bytes);
            map.add(bytes(entry, 1).toStringUtf8(), value(type, bytes(entry, 2), depth));
        }
        return map;
    }

    private static JsonArray values(String type, UnknownFieldSet.Field field, int depth)
            throws InvalidProtocolBufferException {
        var values = new JsonArray();
        var numbers = new ArrayList<Number>(field.getVarintList());
        numbers.addAll(field.getFixed32List());
        numbers.addAll(field.getFixed64List());
        for (var number : numbers) {
            values.add(type.equals("bool") ? new JsonPrimitive(number.longValue() != 0) : new JsonPrimitive(number));
        }
        for (var bytes : field.getLengthDelimitedList()) {
            values.add(value(type, bytes, depth));
        }
        return values;
    }

    private static JsonElement value(String type, ByteString bytes, int depth) throws InvalidProtocolBufferException {
        return switch (type) {
            case "string" -> text(bytes);
            case UNKNOWN -> decodeUnknown(bytes, depth);
            case "Quantity" -> text(bytes(UnknownFieldSet.parseFrom(bytes), 1));
            case "Time" -> {
                var time = UnknownFieldSet.parseFrom(bytes);
                yield bytes.isEmpty()
                        ? JsonNull.INSTANCE
                        : new JsonPrimitive(Instant.ofEpochSecond(number(time, 1), number(time, 2))
                                .toString());
            }
            case "IntOrString" -> {
                var union = UnknownFieldSet.parseFrom(bytes);
                yield number(union, 1) == 0 ? new JsonPrimitive(number(union, 2)) : text(bytes(union, 3));
            }
            case "RawJson" -> {
                var raw = bytes(UnknownFieldSet.parseFrom(bytes), 1);
                yield Objects.requireNonNullElseGet(JsonTrees.parse(raw.toByteArray()), () -> text(raw));
            }
            default -> message(type, UnknownFieldSet.parseFrom(bytes), depth);
        };
    }

    private static JsonObject message(String type, UnknownFieldSet fields, int depth)
            throws InvalidProtocolBufferException {
        var object = new JsonObject();
        addFields(object, type, fields, depth + 1);
        return object;
    }

    /// Decodes a field of unknown type as text or as a message. A message whose first field has the number 1 starts
    /// with a line feed; a string rarely does.
    private static JsonElement decodeUnknown(ByteString bytes, int depth) {
        if (depth >= MAX_DEPTH
                || bytes.isEmpty()
                || (bytes.byteAt(0) >= ' ' && ByteText.isPlain(bytes.toByteArray()))) {
            return text(bytes);
        }
        try {
            return message(UNKNOWN, UnknownFieldSet.parseFrom(bytes), depth);
        } catch (InvalidProtocolBufferException e) {
            return text(bytes);
        }
    }

    private static JsonElement text(ByteString bytes) {
        return new JsonPrimitive(
                bytes.isValidUtf8()
                        ? bytes.toStringUtf8()
                        : "base64:" + Base64.getEncoder().encodeToString(bytes.toByteArray()));
    }

    private static ByteString bytes(UnknownFieldSet fields, int number) {
        var values = fields.getField(number).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }

    private static long number(UnknownFieldSet fields, int number) {
        var values = fields.getField(number).getVarintList();
        return values.isEmpty() ? 0 : values.getLast();
    }
}
