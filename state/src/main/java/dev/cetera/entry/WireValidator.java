package dev.cetera.entry;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.Request;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Checks that bytes are a valid message of a given type under etcd's strict parsing: at every depth, a known field
/// must have its declared wire type. Protobuf for Java would keep a mismatched field as an unknown field and continue.
///
/// Reads only tags and lengths and does not allocate. Recursion follows the nesting of the message, up to [#MAX_DEPTH].
/// Immutable.
public final class WireValidator {
    /// Far deeper than any member lets a client propose. etcd bounds nesting by its operation limit: 128 by
    /// default, with two messages for each.
    static final int MAX_DEPTH = 1000;

    /// The expected encoding of a known field.
    ///
    /// @param wireType the wire type of a single value
    /// @param packable whether it is a repeated numeric field, which may also be packed
    /// @param message the validator for a nested message, or null
    private record Field(
            int wireType, boolean packable, @Nullable WireValidator message) {}

    private static final Map<Descriptor, WireValidator> BY_TYPE = new ConcurrentHashMap<>();

    static final WireValidator V3 = of(InternalRaftRequest.getDescriptor());
    static final WireValidator V2 = of(Request.getDescriptor());

    private final Map<Integer, Field> fields = new HashMap<>();

    private WireValidator() {}

    public static WireValidator of(Descriptor type) {
        return BY_TYPE.computeIfAbsent(type, root -> of(root, new HashMap<>()));
    }

    private static WireValidator of(Descriptor type, Map<String, WireValidator> validators) {
        var existing = validators.get(type.getFullName());
        if (existing != null) {
            return existing;
        }
        var validator = new WireValidator();
        // Register before visiting the fields, because message types can be recursive.
        validators.put(type.getFullName(), validator);
        for (var field : type.getFields()) {
            var message = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                    ? of(field.getMessageType(), validators)
                    : null;
            validator.fields.put(
                    field.getNumber(), new Field(field.getLiteType().getWireType(), field.isPackable(), message));
        }
        return validator;
    }

    public boolean accepts(byte[] data) {
        return new Scan(data).readMessage(this, data.length, 0);
    }

    /// One pass over the bytes.
    private static final class Scan {
        private final byte[] data;
        private int position;

        /// The last varint read.
        private long lastVarint;

        Scan(byte[] data) {
            this.data = data;
        }

        boolean readMessage(WireValidator type, int end, int depth) {
            while (position < end) {
                if (!readTag(end)) {
                    return false;
                }
                int wireType = (int) lastVarint & 7;
                var field = type.fields.get((int) (lastVarint >>> 3));
                boolean valid = field == null
                        ? skip(wireType, end, depth)
                        : matchesWireType(field, wireType) && readValue(field.message, wireType, end, depth);
                if (!valid) {
                    return false;
                }
            }
            return true;
        }

        private static boolean matchesWireType(Field field, int wireType) {
            return wireType == field.wireType || (field.packable && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED);
        }

        private boolean readValue(@Nullable WireValidator message, int wireType, int end, int depth) {
            if (message == null) {
                return skip(wireType, end, depth);
            }
            return readLength(end) && depth < MAX_DEPTH && readMessage(message, position + (int) lastVarint, depth + 1);
        }

        private boolean skip(int wireType, int end, int depth) {
            return switch (wireType) {
                case WireFormat.WIRETYPE_VARINT -> readVarint(end);
                case WireFormat.WIRETYPE_FIXED64 -> advance(8, end);
                case WireFormat.WIRETYPE_FIXED32 -> advance(4, end);
                case WireFormat.WIRETYPE_LENGTH_DELIMITED -> readLength(end) && advance(lastVarint, end);
                case WireFormat.WIRETYPE_START_GROUP -> skipGroup(end, depth);
                default -> false;
            };
        }

        /// Skips the fields up to the end of the group.
        private boolean skipGroup(int end, int depth) {
            while (depth < MAX_DEPTH && readTag(end)) {
                int wireType = (int) lastVarint & 7;
                if (wireType == WireFormat.WIRETYPE_END_GROUP) {
                    return true;
                }
                if (!skip(wireType, end, depth + 1)) {
                    return false;
                }
            }
            return false;
        }

        private boolean readTag(int end) {
            return readVarint(end) && lastVarint >= 8 && lastVarint <= 0xffff_ffffL;
        }

        /// Reads a length and returns whether it fits in the remaining bytes.
        private boolean readLength(int end) {
            return readVarint(end) && lastVarint >= 0 && lastVarint <= end - position;
        }

        private boolean readVarint(int end) {
            lastVarint = 0;
            for (int shift = 0; shift < 64; shift += 7) {
                if (position == end) {
                    return false;
                }
                byte next = data[position++];
                lastVarint |= (next & 0x7fL) << shift;
                if (next >= 0) {
                    return true;
                }
            }
            return false;
        }

        private boolean advance(long count, int end) {
            if (count > end - position) {
                return false;
            }
            position += (int) count;
            return true;
        }
    }
}
