package dev.cetera.http;

import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Routes the plain HTTP requests of one listener to handlers by path. Immutable.
public final class HttpRouter {
    public static final Response NOT_FOUND = Response.error(404, "404 page not found");

    /// Handles the requests for one path.
    @FunctionalInterface
    public interface Handler {
        /// Handles a request without blocking. `reply` must be called exactly once, possibly later and from any thread.
        void serve(Request request, Consumer<Response> reply);
    }

    /// The handlers by path. A path that ends in a slash also matches every path below it that has no handler of
    /// its own.
    private final Map<String, Handler> routes;

    private final Supplier<Version> release;

    /// Creates a router for a program that presents no release.
    public HttpRouter(Map<String, Handler> routes) {
        this(() -> Releases.NEWEST, routes);
    }

    /// Creates a router whose redirects follow the presented release.
    public HttpRouter(Supplier<Version> release, Map<String, Handler> routes) {
        this.release = release;
        this.routes = Map.copyOf(routes);
    }

    /// Returns a router with these routes and the given ones.
    public HttpRouter with(Map<String, Handler> extraRoutes) {
        var merged = new HashMap<>(routes);
        merged.putAll(extraRoutes);
        return new HttpRouter(release, merged);
    }

    public void serve(Request request, Consumer<Response> reply) {
        if (request.path().startsWith("//")) {
            reply.accept(redirect(request)); // PathNormalizer marks redirects with a double slash
            return;
        }
        var handler = routes.get(request.path());
        if (handler == null) {
            handler = longestPrefixMatch(request.path());
        }
        if (handler == null) {
            reply.accept(NOT_FOUND);
        } else {
            handler.serve(request, reply);
        }
    }

    private Response redirect(Request request) {
        var query = request.query().isEmpty() ? "" : "?" + request.query();
        return Response.redirect(release.get(), request.method(), request.path().substring(1) + query);
    }

    private @Nullable Handler longestPrefixMatch(String path) {
        return routes.entrySet().stream()
                .filter(entry -> entry.getKey().endsWith("/") && path.startsWith(entry.getKey()))
                .max(Comparator.comparingInt(entry -> entry.getKey().length()))
                .map(Map.Entry::getValue)
                .orElse(null);
    }
}
