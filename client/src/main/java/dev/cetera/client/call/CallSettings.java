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
/// @param isInline whether the response to a unary call is handled on its connection's thread. That saves a thread
///     switch, but the response must be small, and whatever depends on it must not block.
public record CallSettings(
        @Nullable Duration timeout,
        Map<String, String> metadata,
        @Nullable String endpoint,
        boolean isInline) {
    public static final CallSettings DEFAULTS = new CallSettings(null, Map.of(), null);

    public CallSettings {
        metadata = Map.copyOf(metadata);
    }

    public CallSettings(@Nullable Duration timeout, Map<String, String> metadata, @Nullable String endpoint) {
        this(timeout, metadata, endpoint, false);
    }

    public CallSettings inline() {
        return new CallSettings(timeout, metadata, endpoint, true);
    }

    public CallSettings withTimeout(Duration newTimeout) {
        return new CallSettings(newTimeout, metadata, endpoint, isInline);
    }

    public CallSettings withMetadata(String name, String value) {
        var merged = new HashMap<>(metadata);
        merged.put(name, value);
        return new CallSettings(timeout, merged, endpoint, isInline);
    }

    public CallSettings withEndpoint(String endpointText) {
        return new CallSettings(timeout, metadata, endpointText, isInline);
    }
}
