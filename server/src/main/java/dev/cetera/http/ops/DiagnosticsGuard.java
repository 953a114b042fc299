package dev.cetera.http.ops;

import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Serves an endpoint that has no login to [local][Request#isLocal] callers, and to others only while
/// authentication is off. Thread-safe.
///
/// @param isOpen returns whether authentication is known to be off; its future never fails
record DiagnosticsGuard(HttpRouter.Handler endpoint, Supplier<CompletableFuture<Boolean>> isOpen)
        implements HttpRouter.Handler {
    private static final Response LOCAL_ONLY = Response.error(
            403,
            "403 Forbidden: unless authentication is off, this path is served only to loopback;"
                    + " request it on the server's host, from a loopback URL and without a proxy");

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        if (request.isLocal()) {
            endpoint.serve(request, reply);
            return;
        }
        var _ = isOpen.get().thenAccept(open -> {
            if (open) {
                endpoint.serve(request, reply);
            } else {
                reply.accept(LOCAL_ONLY);
            }
        });
    }
}
