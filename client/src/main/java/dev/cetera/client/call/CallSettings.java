package dev.cetera.client.call;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The settings of one call, or of all calls of a view.
///
/// @param timeout the timeout; null for none
/// @param metadata the gRPC metadata to send with the request
/// @param endpoint the only endpoint to use, as [EndpointAddress#text]; null for any
public record CallSettings(
        @Nullable Duration timeout,
        Map<String, String> metadata,
        @Nullable String endpoint) {
    public static final CallSettings DEFAULTS = new CallSettings(null, Map.of(), null);

    public CallSettings {
        metadata = Map.copyOf(metadata);
    }

    public CallSettings withTimeout(Duration newTimeout) {
        return new CallSettings(newTimeout, metadata, endpoint);
    }

    public CallSettings withMetadata(String name, String value) {
        var merged = new HashMap<>(metadata);
        merged.put(name, value);
        return new CallSettings(timeout, merged, endpoint);
    }

    public CallSettings withEndpoint(String endpointText) {
        return new CallSettings(timeout, metadata, endpointText);
    }
}
