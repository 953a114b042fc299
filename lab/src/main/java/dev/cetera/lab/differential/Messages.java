package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/// Searches and rewrites the messages nested in a protobuf message.
final class Messages {
    private Messages() {}

    /// Returns all messages of a type within `message`, including itself, in depth-first order.
    static <T extends Message> List<T> find(Message message, Class<T> type) {
        var matches = new ArrayList<T>();
        if (type.isInstance(message)) {
            matches.add(type.cast(message));
        }
        message.getAllFields().forEach((field, value) -> {
            for (Object element : field.isRepeated() ? (List<?>) value : List.of(value)) {
                if (element instanceof Message nested) {
                    matches.addAll(find(nested, type));
                }
            }
        });
        return matches;
    }

    /// Applies `transform` to every message within `message`, inner ones first, and then to `message`.
    static Message rewrite(Message message, UnaryOperator<Message> transform) {
        Message.Builder builder = message.toBuilder();
        message.getAllFields().forEach((field, value) -> {
            if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
                return;
            }
            builder.setField(
                    field,
                    field.isRepeated()
                            ? ((List<?>) value)
                                    .stream()
                                            .map(nested -> rewrite((Message) nested, transform))
                                            .toList()
                            : rewrite((Message) value, transform));
        });
        return transform.apply(builder.build());
    }

    /// Clears the fields with these names, at any depth.
    static Message without(Message message, String... names) {
        return rewrite(message, nested -> {
            Message.Builder builder = nested.toBuilder();
            for (String name : names) {
                FieldDescriptor field = nested.getDescriptorForType().findFieldByName(name);
                if (field != null) {
                    builder.clearField(field);
                }
            }
            return builder.build();
        });
    }

    /// Makes the empty `bytes` fields with this name, at any depth, appear on the wire. proto3 omits an empty field,
    /// but writes an unknown field of the same number.
    static Message withExplicitEmpty(Message message, String name) {
        var empty = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.EMPTY)
                .build();
        return rewrite(message, nested -> {
            FieldDescriptor field = nested.getDescriptorForType().findFieldByName(name);
            if (field == null || nested.hasField(field)) {
                return nested;
            }
            var fields = UnknownFieldSet.newBuilder().addField(field.getNumber(), empty);
            return nested.toBuilder().setUnknownFields(fields.build()).build();
        });
    }
}
