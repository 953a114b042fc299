package dev.cetera.proxy.grpc.watch;

import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.proxy.grpc.call.Encoded;
import dev.cetera.proxy.grpc.call.Namespace;
import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/// A member's watch response. Immutable.
///
/// @param parsed without the events if they are spooled
/// @param spooled the events of a large response, without the namespace
record UpstreamResponse(WatchResponse parsed, @Nullable SpooledBatch spooled) {
    /// Returns the Watch method. Its marshaller scans large responses, so that the coalescer's thread need not.
    static MethodDescriptor<WatchRequest, UpstreamResponse> method(Namespace namespace) {
        var removePrefix = Encoded.transformer(
                WatchResponse.parser(),
                response -> response.toBuilder()
                        .clearEvents()
                        .addAllEvents(response.getEventsList().stream()
                                .map(namespace::removePrefix)
                                .toList())
                        .build());
        return Encoded.withRawResponses(WatchGrpc.getWatchMethod(), bytes -> {
            if (!bytes.isSpooled()) {
                return new UpstreamResponse(Encoded.parse(bytes, WatchResponse.parser()), null);
            }
            var batch = new SpooledBatch(namespace.isEmpty() ? bytes : removePrefix.apply(bytes));
            return new UpstreamResponse(batch.responseWithoutEvents, batch);
        });
    }
}
