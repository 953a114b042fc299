package dev.cetera.proxy.grpc.call;

import dev.cetera.client.call.CallSettings;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.Metadata;
import java.util.HashMap;
import java.util.Map;

/// The metadata of a client's call that can change a member's response: its token, and whether it requires a leader.
///
/// Calls share a cached response, an upstream watch or a lease renewal only if their credentials are equal. A member
/// would treat such calls identically, so sharing never exposes data that a caller may not read. Immutable.
public record Credentials(Map<String, String> metadata) {
    /// The credentials of the proxy's own calls.
    public static final Credentials NONE = new Credentials(Map.of());

    public Credentials {
        metadata = Map.copyOf(metadata);
    }

    public static Credentials of(Metadata headers) {
        var forwarded = new HashMap<String, String>();
        for (var key : MetadataKeys.ALL) {
            var values = headers.getAll(key);
            if (values != null && !MetadataKeys.LIBRARY.contains(key)) {
                forwarded.put(key.name(), values.iterator().next());
            }
        }
        return new Credentials(forwarded);
    }

    /// Returns the settings for an upstream call on this caller's behalf.
    public CallSettings settings() {
        return new CallSettings(null, metadata, null);
    }

    /// Omits the token.
    @Override
    public String toString() {
        return "Credentials" + metadata.keySet();
    }
}
