package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.Key;
import dev.cetera.console.service.Values;
import dev.cetera.ctl.backup.revert.Step;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// What an import does to one key. Immutable.
///
/// @param before null if the key is absent
/// @param after null to delete the key
/// @param modRevision that of the key when the change was planned; 0 if it was absent
public record Change(
        ByteString key,
        @Nullable ByteString before,
        @Nullable ByteString after,
        long modRevision) {
    public static boolean isSecret(ByteString key) {
        return Values.isSecret(Key.of(key.asReadOnlyByteBuffer()));
    }

    public Step.Action action() {
        if (after == null) {
            return Step.Action.DELETE;
        }
        return before == null ? Step.Action.CREATE : Step.Action.CHANGE;
    }

    public Step toStep() {
        return new Step(action(), withValue(after).build(), modRevision);
    }

    /// Returns the record for a temporary file.
    byte[] toBytes() {
        var event = Event.newBuilder()
                .setType(after == null ? Event.EventType.DELETE : Event.EventType.PUT)
                .setKv(withValue(after).setModRevision(modRevision));
        if (before != null) {
            event.setPrevKv(KeyValue.newBuilder().setValue(before));
        }
        return event.build().toByteArray();
    }

    static Change parse(byte[] record) throws IOException {
        var event = Event.parseFrom(record);
        return new Change(
                event.getKv().getKey(),
                event.hasPrevKv() ? event.getPrevKv().getValue() : null,
                event.getType() == Event.EventType.DELETE ? null : event.getKv().getValue(),
                event.getKv().getModRevision());
    }

    private KeyValue.Builder withValue(@Nullable ByteString value) {
        return KeyValue.newBuilder().setKey(key).setValue(value == null ? ByteString.EMPTY : value);
    }
}
