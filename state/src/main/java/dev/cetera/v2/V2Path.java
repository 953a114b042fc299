package dev.cetera.v2;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// A normalized v2 store path: the names from the root down, none of which is empty, `.` or `..`. Immutable.
record V2Path(List<String> segments) {
    private static final V2Path ROOT = new V2Path(List.of());

    /// Parses any text as a path from the root. A `..` at the root is ignored.
    static V2Path of(String text) {
        if (isClean(text)) {
            return new V2Path(Arrays.asList(text.substring(1).split("/", -1)));
        }
        var segments = new ArrayList<String>();
        for (var name : text.split("/", -1)) {
            switch (name) {
                case "", "." -> {}
                case ".." -> {
                    if (!segments.isEmpty()) {
                        segments.removeLast();
                    }
                }
                default -> segments.add(name);
            }
        }
        return segments.isEmpty() ? ROOT : new V2Path(segments);
    }

    private static boolean isClean(String text) {
        return text.length() > 1
                && text.startsWith("/")
                && !text.endsWith("/")
                && !text.contains("//")
                && !text.contains("/.");
    }

    /// Returns whether this is the root or one of the two namespaces, which cannot be changed or removed.
    boolean isReadOnly() {
        return segments.isEmpty() || (segments.size() == 1 && (segments.contains("0") || segments.contains("1")));
    }

    V2Path parent() {
        return new V2Path(segments.subList(0, segments.size() - 1));
    }

    @Override
    public String toString() {
        return "/" + String.join("/", segments);
    }

    /// Returns the path of a child.
    static String child(String parent, String name) {
        return parent.equals("/") ? "/" + name : parent + "/" + name;
    }
}
