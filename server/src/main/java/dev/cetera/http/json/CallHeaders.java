package dev.cetera.http.json;

import io.grpc.Metadata;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Extracts the parameters of a gRPC call from the headers of an HTTP request.
final class CallHeaders {
    private static final String METADATA_PREFIX = "grpc-metadata-";
    private static final String VALID_NAME_CHARS = "abcdefghijklmnopqrstuvwxyz0123456789-_.";
    private static final Set<String> FORWARDED_HEADERS = Set.of("authorization", "traceparent", "tracestate");
    private static final String TIMEOUT_HEADER = "Grpc-Timeout";
    private static final String UNITS = "HMSmun";
    private static final long[] UNIT_NANOS = {3_600_000_000_000L, 60_000_000_000L, 1_000_000_000L, 1_000_000, 1_000, 1};

    private CallHeaders() {}

    /// Returns the call's metadata: `Authorization`, the trace context and the `Grpc-Metadata-` headers. `Accept` is
    /// also forwarded, because the services use it to recognize gateway calls.
    static Metadata metadata(HttpHeaders headers) {
        var metadata = new Metadata();
        for (var header : headers) {
            var name = header.getKey().toLowerCase(Locale.ROOT);
            if (FORWARDED_HEADERS.contains(name)) {
                put(metadata, name, header.getValue());
            } else if (name.equals("accept")) {
                put(metadata, "grpcgateway-accept", header.getValue());
            } else if (name.startsWith(METADATA_PREFIX)) {
                put(metadata, name.substring(METADATA_PREFIX.length()), header.getValue());
            }
        }
        return metadata;
    }

    private static void put(Metadata metadata, String name, String value) {
        boolean isAsciiKey = !name.isEmpty()
                && !name.endsWith(Metadata.BINARY_HEADER_SUFFIX)
                && name.chars().allMatch(c -> VALID_NAME_CHARS.indexOf(c) >= 0);
        if (isAsciiKey) {
            metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        }
    }

    /// Returns the call's timeout in nanoseconds, or null if it has none.
    static @Nullable Long timeoutNanos(HttpHeaders headers) throws MalformedRequestException {
        var text = headers.get(TIMEOUT_HEADER, "");
        if (text.isEmpty()) {
            return null;
        }
        int unit = text.length() < 2 ? -1 : UNITS.indexOf(text.charAt(text.length() - 1));
        try {
            if (unit >= 0) {
                long count = Long.parseLong(text.substring(0, text.length() - 1));
                long maxCount = Long.MAX_VALUE / UNIT_NANOS[unit];
                long nanos = Math.clamp(count, -maxCount, maxCount) * UNIT_NANOS[unit];
                return nanos == 0 ? null : (Long) nanos;
            }
        } catch (NumberFormatException e) {
            throw new MalformedRequestException("invalid grpc-timeout: " + text);
        }
        throw new MalformedRequestException("invalid grpc-timeout: " + text);
    }
}
