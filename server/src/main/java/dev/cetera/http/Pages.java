package dev.cetera.http;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The plain HTTP pages of one port, by path. Immutable.
public final class Pages {
    public static final Reply NOT_FOUND = Reply.error(404, "404 page not found");

    /// Serves one path.
    @FunctionalInterface
    public interface Page {
        /// Returns at once; the reply may come later and from any thread, but exactly once.
        void serve(Request request, Consumer<Reply> reply);
    }

    /// What ends in a slash serves all below it that has no page of its own.
    private final Map<String, Page> pages;

    public Pages(Map<String, Page> pages) {
        this.pages = Map.copyOf(pages);
    }

    /// Returns a router with these routes and the given ones.
    public Pages with(Map<String, Page> more) {
        var all = new HashMap<>(pages);
        all.putAll(more);
        return new Pages(all);
    }

    public void serve(Request request, Consumer<Reply> reply) {
        if (request.path().startsWith("//")) {
            reply.accept(moved(request)); // as CleanPaths has it
            return;
        }
        var page = pages.get(request.path());
        if (page == null) {
            page = below(request.path());
        }
        if (page == null) {
            reply.accept(NOT_FOUND);
        } else {
            page.serve(request, reply);
        }
    }

    /// To what the client will have meant, in the words of Go's server.
    private static Reply moved(Request request) {
        var query = request.query();
        var to = request.path().substring(1) + (query.isEmpty() ? "" : "?" + query);
        var link = to.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&#34;")
                .replace("'", "&#39;");
        return Reply.of(
                        301,
                        "text/html; charset=utf-8",
                        request.method().equals("GET") ? "<a href=\"" + link + "\">Moved Permanently</a>.\n\n" : "")
                .with("Location", to);
    }

    private @Nullable Page below(String path) {
        return pages.entrySet().stream()
                .filter(entry -> entry.getKey().endsWith("/") && path.startsWith(entry.getKey()))
                .max(Comparator.comparingInt(entry -> entry.getKey().length()))
                .map(Map.Entry::getValue)
                .orElse(null);
    }
}
