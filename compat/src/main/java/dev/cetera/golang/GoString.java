package dev.cetera.golang;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;

/// Represents Go strings, which may hold any bytes, for user names, role names and passwords.
///
/// An etcd member writes such strings to the raft log unvalidated. One that is not valid UTF-8 is represented as a lone
/// surrogate followed by one character per byte. It thus names the same user on all members, and no client can send it
/// to this member to authenticate as that user. Stateless.
public final class GoString {
    private static final String INVALID_UTF8_MARKER = "\udc00";

    private GoString() {}

    public static boolean isValidUtf8(String string) {
        return !string.startsWith(INVALID_UTF8_MARKER);
    }

    public static String of(ByteString bytes) {
        return bytes.isValidUtf8() ? bytes.toStringUtf8() : INVALID_UTF8_MARKER + bytes.toString(ISO_8859_1);
    }

    public static ByteString bytes(String string) {
        return isValidUtf8(string)
                ? ByteString.copyFromUtf8(string)
                : ByteString.copyFrom(string.substring(INVALID_UTF8_MARKER.length()), ISO_8859_1);
    }

    /// Returns valid text for logs and responses, with U+FFFD in place of invalid bytes.
    public static String toDisplayString(String string) {
        return isValidUtf8(string) ? string : bytes(string).toStringUtf8();
    }

    /// Parses a message whose strings may be invalid UTF-8, except those inside repeated messages.
    ///
    /// @param message an empty builder
    /// @param data the encoded message; its nesting depth is not limited here, so it must not overflow the stack
    public static <B extends Message.Builder> B read(B message, ByteString data) throws InvalidProtocolBufferException {
        var fields = UnknownFieldSet.parseFrom(data);
        var remainingFields = fields.toBuilder();
        for (var field : message.getDescriptorForType().getFields()) {
            boolean isString = field.getJavaType() == JavaType.STRING;
            if (!isString && (field.getJavaType() != JavaType.MESSAGE || field.isRepeated())) {
                continue;
            }
            for (var bytes : fields.getField(field.getNumber()).getLengthDelimitedList()) {
                var value = isString
                        ? of(bytes)
                        : read(message.newBuilderForField(field), bytes).build();
                if (field.isRepeated()) {
                    message.addRepeatedField(field, value);
                } else {
                    message.setField(field, value);
                }
            }
            remainingFields.clearField(field.getNumber());
        }
        var in = remainingFields.build().toByteString().newCodedInput();
        in.setRecursionLimit(Integer.MAX_VALUE);
        message.mergeFrom(message.getDefaultInstanceForType().getParserForType().parseFrom(in));
        return message;
    }
}
