package dev.cetera.lab.cluster;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.mvccpb.KeyValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads back the keys of the [Writers] with linearizable reads through one member, and records which keys were
/// requested.
final class KeyReadback {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);

    private final Map<ByteString, KeyValue> stored = new HashMap<>();
    private final Set<ByteString> requested = new HashSet<>();

    static KeyReadback of(RawConnection member) {
        var keyReadback = new KeyReadback();
        for (String prefix : Writer.PREFIXES) {
            var prefixRange = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(prefix + "/"))
                    .setRangeEnd(ByteString.copyFromUtf8(prefix + "0"))
                    .build();
            member.scan(prefixRange, CALL_TIMEOUT, kv -> keyReadback.stored.put(kv.getKey(), kv));
        }
        return keyReadback;
    }

    private @Nullable KeyValue find(ByteString key) {
        requested.add(key);
        return stored.get(key);
    }

    /// Returns the key's value as a number, or 0 if the key does not exist.
    long value(ByteString key) {
        KeyValue kv = find(key);
        return kv == null ? 0 : Long.parseLong(kv.getValue().toStringUtf8());
    }

    /// Returns the key's version, or 0 if the key does not exist.
    long version(ByteString key) {
        KeyValue kv = find(key);
        return kv == null ? 0 : kv.getVersion();
    }

    /// Returns the key's mod revision, or 0 if the key does not exist.
    long revision(ByteString key) {
        KeyValue kv = find(key);
        return kv == null ? 0 : kv.getModRevision();
    }

    /// Returns the number of stored keys that were never looked up.
    long unexpectedKeyCount() {
        return stored.keySet().stream().filter(key -> !requested.contains(key)).count();
    }

    Map<ByteString, KeyValue> keyValues() {
        return stored;
    }
}
