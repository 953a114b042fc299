package dev.cetera.http;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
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
    private final Map<String, Handler> pages;

    public HttpRouter(Map<String, Handler> pages) {
        this.pages = Map.copyOf(pages);
    }

    /// Returns a router with these routes and the given ones.
    public HttpRouter with(Map<String, Handler> more) {
        var all = new HashMap<>(pages);
        all.putAll(more);
        return new HttpRouter(all);
    }

    public void serve(Request request, Consumer<Response> reply) {
        if (request.path().startsWith("//")) {
            reply.accept(redirect(request)); // PathNormalizer marks redirects with a double slash
            return;
        }
        var handler = pages.get(request.path());
        if (handler == null) {
            handler = longestPrefixMatch(request.path());
        }
        if (handler == null) {
            reply.accept(NOT_FOUND);
        } else {
            handler.serve(request, reply);
        }
    }

    /// Returns a redirect to the cleaned path, with the same body as Go's server.
    private static Response redirect(Request request) {
        var query = request.query();
        var to = request.path().substring(1) + (query.isEmpty() ? "" : "?" + query);
        var link = to.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&#34;")
                .replace("'", "&#39;");
        return Response.of(
                        301,
                        request.method().equals("GET") || request.method().equals("HEAD")
                                ? "text/html; charset=utf-8"
                                : "",
                        request.method().equals("GET") ? "<a href=\"" + link + "\">Moved Permanently</a>.\n\n" : "")
                .with("Location", to);
    }

    private @Nullable Handler longestPrefixMatch(String path) {
        return pages.entrySet().stream()
                .filter(entry -> entry.getKey().endsWith("/") && path.startsWith(entry.getKey()))
                .max(Comparator.comparingInt(entry -> entry.getKey().length()))
                .map(Map.Entry::getValue)
                .orElse(null);
    }
}
