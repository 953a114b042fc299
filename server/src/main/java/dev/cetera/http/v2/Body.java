package dev.cetera.http.v2;

import dev.cetera.golang.GoJson;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/// The text of a response, produced in chunks of bounded size when the client is ready for them. Neither a large value
/// nor a large directory is ever copied as a whole, and nesting uses no stack. Confined to one thread at a time.
final class Body {
    private sealed interface Part {}

    /// The rest of a text, from `start` on.
    private record Text(String text, int start, boolean escaped) implements Part {}

    private record Elements(Iterator<Body> remaining, boolean first) implements Part {}

    private final Deque<Part> parts = new ArrayDeque<>();

    Body appendRaw(String text) {
        parts.add(new Text(text, 0, false));
        return this;
    }

    /// Appends a JSON string.
    Body appendString(String text) {
        appendRaw("\"").parts.add(new Text(text, 0, true));
        return appendRaw("\"");
    }

    /// Appends a JSON array, whose elements are requested when they are written.
    Body appendArray(Iterator<Body> elements) {
        appendRaw("[").parts.add(new Elements(elements, true));
        return appendRaw("]");
    }

    Body append(Body other) {
        parts.addAll(other.parts);
        return this;
    }

    boolean isEmpty() {
        return parts.isEmpty();
    }

    /// Removes about `maxChars` characters, counted before escaping, and appends them to `out`.
    void drainTo(StringBuilder out, int maxChars) {
        int limit = out.length() + maxChars;
        while (!parts.isEmpty() && out.length() < limit) {
            switch (parts.pop()) {
                case Text text -> write(text, out, limit - out.length());
                case Elements(var remaining, boolean first) -> {
                    if (remaining.hasNext()) {
                        out.append(first ? "" : ",");
                        parts.push(new Elements(remaining, false));
                        remaining.next().parts.descendingIterator().forEachRemaining(parts::push);
                    }
                }
            }
        }
    }

    private void write(Text part, StringBuilder out, int maxChars) {
        var text = part.text;
        int end = part.start + Math.min(maxChars, text.length() - part.start);
        if (end < text.length() && Character.isHighSurrogate(text.charAt(end - 1))) {
            end++;
        }
        if (part.escaped) {
            GoJson.escape(out, text.substring(part.start, end));
        } else {
            out.append(text, part.start, end);
        }
        if (end < text.length()) {
            parts.push(new Text(text, end, part.escaped));
        }
    }
}
