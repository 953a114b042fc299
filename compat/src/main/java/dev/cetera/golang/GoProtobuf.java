package dev.cetera.golang;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;

/// Parses protobuf messages as Go does, whose strings may hold any bytes.
///
/// An etcd member writes user names, role names and passwords to the raft log unvalidated. As [RawText], such a name
/// means the same user on all members. No client can send it to this member to authenticate as that user, because
/// no decoder of requests yields a lone surrogate. Stateless.
public final class GoProtobuf {
    private GoProtobuf() {}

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
                        ? RawText.of(bytes)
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
