package dev.cetera.http.json;

import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Message;
import dev.cetera.golang.GoBase64;
import dev.cetera.golang.GoStrconv;
import dev.cetera.http.json.JsonCursor.Kind;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Parses a request message from JSON as leniently as etcd's gateway, and with the same error messages. It accepts
/// original or camel-case field names, bare or quoted numbers, enums by name or number, and bytes as Base64 or as an
/// array. Unknown fields are ignored, except for [MisspelledFields], and the last of several values for a field wins.
/// Immutable.
final class RequestReader {
    /// The maximum nesting depth of messages, the same as in the gRPC services.
    private static final int MAX_DEPTH = 100;

    private static final Map<Descriptor, Map<String, FieldDescriptor>> FIELDS = new ConcurrentHashMap<>();
    /// The fields that are strings in etcd 3.3 and bytes from 3.4 on. The wire format is the same.
    private static final Set<String> STRING_FIELDS_IN_3_3 = Set.of(
            "etcdserverpb.AuthRoleRevokePermissionRequest.key",
            "etcdserverpb.AuthRoleRevokePermissionRequest.range_end");

    /// Limits the cost of parsing one number.
    private static final int MAX_NUMBER_CHARS = 64;

    private static final CharMatcher BASE64_DIGIT = CharMatcher.noneOf("\r\n");

    private final Dialect dialect;

    RequestReader(Dialect dialect) {
        this.dialect = dialect;
    }

    /// Parses a single JSON value into a message of the same type as `prototype`.
    <M extends Message> M read(byte[] text, M prototype) throws MalformedRequestException {
        JsonSyntax.validateValue(text, 0, text.length, "unexpected EOF");
        var builder = prototype.newBuilderForType();
        readMessage(new JsonCursor(text, 0), builder, 0);
        @SuppressWarnings("unchecked") // a message's builder builds the same type
        var message = (M) builder.build();
        return message;
    }

    private void readMessage(JsonCursor in, Message.Builder builder, int depth) throws MalformedRequestException {
        switch (in.kind()) {
            case OBJECT -> {}
            case NULL -> {
                in.skip();
                return;
            }
            default -> throw typeError(in.kind(), "map[string]json.RawMessage");
        }
        if (depth == MAX_DEPTH) {
            throw new MalformedRequestException("exceeded max depth");
        }
        var fields = FIELDS.computeIfAbsent(builder.getDescriptorForType(), RequestReader::fieldsByName);
        long presentFields = 0;
        MisspelledFields misspelled = null;
        in.enter();
        while (in.hasNext()) {
            var name = in.readName();
            var field = fields.get(name);
            if (field == null) {
                if (misspelled == null) {
                    misspelled = new MisspelledFields(builder.getDescriptorForType());
                }
                misspelled.add(name, in);
                in.skip();
                continue;
            }
            presentFields |= 1L << field.getIndex();
            if (field.isRepeated()) {
                readElements(in, builder, field, depth);
            } else if (in.kind() == Kind.NULL && field.getJavaType() == JavaType.MESSAGE) {
                in.skip();
                builder.clearField(field);
            } else {
                var value = readValue(in, builder, field, depth);
                builder.setField(field, value == null ? field.getDefaultValue() : value);
            }
        }
        if (misspelled != null) {
            misspelled.requireNoneLost(presentFields);
        }
    }

    private static Map<String, FieldDescriptor> fieldsByName(Descriptor type) {
        var fields = new ConcurrentHashMap<String, FieldDescriptor>();
        for (var field : type.getFields()) {
            fields.put(field.getName(), field);
            fields.put(field.getJsonName(), field);
        }
        return fields;
    }

    private void readElements(JsonCursor in, Message.Builder builder, FieldDescriptor field, int depth)
            throws MalformedRequestException {
        builder.clearField(field);
        if (in.kind() == Kind.STRING && field.getJavaType() == JavaType.ENUM) {
            readEnum(in, field.getEnumType());
            throw new MalformedRequestException("invalid target \"slice\" for enum " + goName(field.getEnumType()));
        }
        switch (in.kind()) {
            case ARRAY -> {}
            case NULL -> {
                in.skip();
                return;
            }
            default -> throw typeError(in.kind(), "[]json.RawMessage");
        }
        in.enter();
        while (in.hasNext()) {
            if (in.kind() == Kind.NULL && field.getJavaType() == JavaType.MESSAGE) {
                throw typeError(Kind.NULL, goName(field.getMessageType()));
            }
            var value = readValue(in, builder, field, depth);
            builder.addRepeatedField(field, value == null ? zeroValue(field) : value);
        }
    }

    private static Object zeroValue(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case INT -> 0;
            case LONG -> 0L;
            case BOOLEAN -> false;
            case STRING -> "";
            case BYTE_STRING -> ByteString.EMPTY;
            case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(0);
            default -> throw new IllegalStateException("unsupported element type in a request: " + field);
        };
    }

    /// Reads a field value. Returns null for JSON null.
    private @Nullable Object readValue(JsonCursor in, Message.Builder builder, FieldDescriptor field, int depth)
            throws MalformedRequestException {
        return switch (field.getType()) {
            case MESSAGE -> {
                var nested = builder.newBuilderForField(field);
                readMessage(in, nested, depth + 1);
                yield nested.build();
            }
            case ENUM -> readEnum(in, field.getEnumType());
            case INT64 -> readNumber(in, "int64", field.getType());
            case UINT64 -> readNumber(in, "uint64", field.getType());
            case INT32 -> readNumber(in, "int32", field.getType());
            case UINT32 -> readNumber(in, "uint32", field.getType());
            case BOOL -> readBool(in);
            case STRING -> readString(in);
            case BYTES ->
                dialect == Dialect.V3_3 && STRING_FIELDS_IN_3_3.contains(field.getFullName())
                        ? utf8(readString(in))
                        : readBytes(in);
            default -> throw new IllegalStateException("unsupported field type in a request: " + field);
        };
    }

    private static @Nullable ByteString utf8(@Nullable String text) {
        return text == null ? null : ByteString.copyFromUtf8(text);
    }

    private static @Nullable Boolean readBool(JsonCursor in) throws MalformedRequestException {
        var kind = in.kind();
        if (kind == Kind.BOOL) {
            return in.readBool();
        }
        requireNull(in, kind, "bool");
        return null;
    }

    private static @Nullable String readString(JsonCursor in) throws MalformedRequestException {
        var kind = in.kind();
        if (kind == Kind.STRING) {
            return in.readString();
        }
        requireNull(in, kind, "string");
        return null;
    }

    private @Nullable ByteString readBytes(JsonCursor in) throws MalformedRequestException {
        var kind = in.kind();
        if (kind == Kind.STRING) {
            var text = in.readString();
            try {
                return ByteString.copyFrom(GoBase64.decode(dialect == Dialect.V3_6 ? standardBase64(text) : text));
            } catch (IllegalArgumentException e) {
                throw new MalformedRequestException(String.valueOf(e.getMessage()));
            }
        }
        if (kind != Kind.ARRAY) {
            requireNull(in, kind, "[]uint8");
            return null;
        }
        var out = new ByteArrayOutputStream();
        in.enter();
        while (in.hasNext()) {
            var element = in.kind();
            if (element == Kind.NULL) {
                in.skip();
                out.write(0);
            } else if (element == Kind.NUMBER) {
                out.write(parseInteger(in.readRaw(), "uint8", 0, 255).intValue());
            } else {
                throw typeError(element, "uint8");
            }
        }
        return ByteString.copyFrom(out.toByteArray());
    }

    /// Consumes a JSON null, and throws a type error for any other value.
    private static void requireNull(JsonCursor in, Kind kind, String type) throws MalformedRequestException {
        if (kind != Kind.NULL) {
            throw typeError(kind, type);
        }
        in.skip();
    }

    private @Nullable Object readNumber(JsonCursor in, String type, FieldDescriptor.Type fieldType)
            throws MalformedRequestException {
        var text = numberText(in, type);
        if (text == null) {
            return null;
        }
        if (dialect == Dialect.V3_6) {
            text = plainInteger(text, type);
        }
        return switch (fieldType) {
            case INT64 ->
                parseInteger(text, type, Long.MIN_VALUE, Long.MAX_VALUE).longValue();
            case UINT64 -> parseUnsigned(text, type);
            case INT32 ->
                parseInteger(text, type, Integer.MIN_VALUE, Integer.MAX_VALUE).intValue();
            default -> parseInteger(text, type, 0, 0xffff_ffffL).intValue();
        };
    }

    /// Converts a whole number such as `30.0` or `1e+15` to plain digits.
    private static String plainInteger(String text, String type) throws MalformedRequestException {
        if (text.length() > MAX_NUMBER_CHARS) {
            return text;
        }
        try {
            var number = new BigDecimal(text).stripTrailingZeros();
            boolean fits = number.scale() <= 0 && number.scale() > -MAX_NUMBER_CHARS;
            return fits ? number.toPlainString() : text;
        } catch (NumberFormatException | ArithmeticException e) {
            throw typeError(text, type);
        }
    }

    /// Returns the text of a bare or quoted number, or null for JSON null. The contents of a quoted value are
    /// parsed as JSON.
    private static @Nullable String numberText(JsonCursor in, String type) throws MalformedRequestException {
        if (in.kind() != Kind.STRING) {
            return bareNumberText(in, type);
        }
        var quoted = in.readRaw().getBytes(StandardCharsets.UTF_8);
        int end = JsonSyntax.validateValue(quoted, 0, quoted.length, "unexpected end of JSON input");
        int trailing = JsonSyntax.skipWhitespace(quoted, end, quoted.length);
        if (trailing < quoted.length) {
            throw JsonSyntax.invalidCharacter(quoted[trailing], "after top-level value");
        }
        return bareNumberText(new JsonCursor(quoted, 0), type);
    }

    private static @Nullable String bareNumberText(JsonCursor in, String type) throws MalformedRequestException {
        var kind = in.kind();
        if (kind == Kind.NUMBER) {
            return in.readRaw();
        }
        requireNull(in, kind, type);
        return null;
    }

    private static Long parseUnsigned(String text, String type) throws MalformedRequestException {
        try {
            return Long.parseUnsignedLong(checkLength(text, type));
        } catch (NumberFormatException e) {
            throw typeError(text, type);
        }
    }

    private static Long parseInteger(String text, String type, long min, long max) throws MalformedRequestException {
        try {
            long value = Long.parseLong(checkLength(text, type));
            if (value >= min && value <= max) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw typeError(text, type);
        }
        throw typeError(text, type);
    }

    /// Rejects a number that is too long for a 64-bit integer, before any time is spent on parsing it.
    private static String checkLength(String text, String type) throws MalformedRequestException {
        if (text.length() > 20) {
            throw typeError(text.length() > 64 ? text.substring(0, 64) + "..." : text, type);
        }
        return text;
    }

    /// Converts URL-safe Base64 to the standard alphabet and adds missing padding. Line breaks are no digits.
    private static String standardBase64(String text) {
        var standard = text.replace('-', '+').replace('_', '/');
        if (text.contains("=")) {
            return standard;
        }
        return standard + "=".repeat(-BASE64_DIGIT.countIn(text) & 3);
    }

    /// Reads an enum value. Returns null for JSON null. An unknown name is an error at every release, whereas etcd
    /// 3.6 and later ignore it, and so grant another permission or make another comparison than was meant.
    private @Nullable EnumValueDescriptor readEnum(JsonCursor in, EnumDescriptor type)
            throws MalformedRequestException {
        if (in.kind() == Kind.STRING) {
            var valueName = dialect == Dialect.V3_6 ? in.readString() : in.readRaw();
            var value = type.findValueByName(valueName);
            if (value == null) {
                throw unknownName(valueName, type);
            }
            return value;
        }
        var number = readNumber(in, goName(type), FieldDescriptor.Type.INT32);
        return number == null ? null : type.findValueByNumberCreatingIfUnknown((Integer) number);
    }

    private MalformedRequestException unknownName(String name, EnumDescriptor type) {
        var quoted = GoStrconv.quote(dialect == Dialect.V3_5 ? '"' + name + '"' : name);
        var message = "unknown value " + quoted + " for enum ";
        if (dialect != Dialect.V3_6) {
            return new MalformedRequestException(
                    message + (dialect == Dialect.V3_5 ? type.getFullName() : goName(type)));
        }
        var names = type.getValues().stream().map(EnumValueDescriptor::getName).toList();
        return new MalformedRequestException(
                message + type.getFullName() + ", expected one of " + String.join(", ", names));
    }

    /// Returns the Go name of a type, such as `etcdserverpb.RangeRequest_SortOrder`.
    private static String goName(GenericDescriptor type) {
        var packageName = type.getFile().getPackage();
        var fullName = type.getFullName();
        return packageName + "." + fullName.substring(packageName.length() + 1).replace('.', '_');
    }

    private static MalformedRequestException typeError(String number, String type) {
        return new MalformedRequestException(
                "json: cannot unmarshal number " + number + " into Go value of type " + type);
    }

    private static MalformedRequestException typeError(Kind kind, String type) {
        return new MalformedRequestException(
                "json: cannot unmarshal " + kind.name().toLowerCase(Locale.ROOT) + " into Go value of type " + type);
    }
}
