package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Searches the keys of a prefix, and optionally their values, for a sequence of bytes. The values of secrets are never
/// searched, because even a match without an excerpt would disclose them. Confined to the thread of its request.
public final class KeySearch {
    private static final int MAX_TEXT_BYTES = 256;
    private static final int MAX_MATCHES = 200;
    private static final int MAX_MATCHED_KEY_BYTES = 1 << 20;
    private static final Duration MAX_TIME = Duration.ofSeconds(30);
    private static final int CONTEXT_BYTES = 24;

    private final KV kv;
    private final KeyScope scope;
    private final Query query;
    private final List<Match> matches = new ArrayList<>();
    private long matchedKeyBytes;
    private long scanned;
    private long skippedSecrets;

    /// The parameters of a search.
    ///
    /// @param from the first key to examine
    /// @param revision 0 for the current data
    public record Query(Key prefix, Key from, long revision, Key text, boolean inValues) {}

    /// The first occurrence in a value, with its context.
    public record Excerpt(String before, String text, String after) {}

    /// A key that matches.
    ///
    /// @param excerpt null if only the key matches
    public record Match(String key, @Nullable Excerpt excerpt) {}

    /// The result so far.
    ///
    /// @param next the key at which another search can continue; null at the end of the prefix
    /// @param done whether this search has ended, at the end of the prefix or at a limit
    public record Progress(
            List<Match> matches,
            long scanned,
            long skippedSecrets,
            @Nullable String next,
            boolean done) {}

    public KeySearch(KV kv, KeyScope scope, Query query) {
        if (query.text().isEmpty() || query.text().length() > MAX_TEXT_BYTES) {
            throw new ConsoleException(
                    Reason.BAD_REQUEST, "the search text must have 1 to " + MAX_TEXT_BYTES + " bytes");
        }
        this.kv = kv;
        this.scope = scope;
        this.query = query;
    }

    /// Sends [Progress] until the search is done or the sink fails.
    public void run(Sink sink) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + MAX_TIME.toNanos();
        var cursor = new RangeCursor(kv, scope, query.prefix(), query.from());
        var option = GetOption.DEFAULTS.withRevision(query.revision());
        var scan = new PacedScan(cursor, query.inValues() ? option : option.withKeysOnly());
        while (!cursor.isDone() && System.nanoTime() - deadline < 0) {
            for (var keyValue : scan.next()) {
                if (matches.size() == MAX_MATCHES || matchedKeyBytes > MAX_MATCHED_KEY_BYTES) {
                    sink.send(progress(keyValue.key(), true));
                    return;
                }
                examine(keyValue);
            }
            if (!cursor.isDone() && scan.isReportDue()) {
                sink.send(progress(cursor.position(), false));
            }
        }
        sink.send(progress(cursor.isDone() ? null : cursor.position(), true));
    }

    private void examine(KeyValue keyValue) {
        scanned++;
        Excerpt excerpt = null;
        if (query.inValues() && Values.isSecret(keyValue.key())) {
            skippedSecrets++;
        } else if (query.inValues()) {
            excerpt = excerpt(keyValue.value().bytes());
        }
        if (excerpt != null || indexIn(keyValue.key().bytes()) >= 0) {
            matches.add(new Match(ByteText.of(keyValue.key()), excerpt));
            matchedKeyBytes += keyValue.key().length();
        }
    }

    /// Latin-1 maps each byte to one character, so this compares bytes.
    private int indexIn(byte[] bytes) {
        return new String(bytes, ISO_8859_1).indexOf(new String(query.text().bytes(), ISO_8859_1));
    }

    private @Nullable Excerpt excerpt(byte[] value) {
        int start = indexIn(value);
        if (start < 0) {
            return null;
        }
        int end = start + query.text().length();
        int contextStart = characterStart(value, Math.max(0, start - CONTEXT_BYTES));
        int contextEnd = characterStart(value, Math.min(value.length, end + CONTEXT_BYTES));
        return new Excerpt(
                (contextStart > 0 ? "…" : "") + text(value, contextStart, start),
                text(value, start, end),
                text(value, end, contextEnd) + (contextEnd < value.length ? "…" : ""));
    }

    /// Moves an offset back over at most three UTF-8 continuation bytes.
    private static int characterStart(byte[] value, int offset) {
        int start = offset;
        while (start > Math.max(0, offset - 3) && start < value.length && (value[start] & 0xc0) == 0x80) {
            start--;
        }
        return start;
    }

    private static String text(byte[] value, int from, int to) {
        return ByteText.ofValue(Arrays.copyOfRange(value, from, to));
    }

    private Progress progress(@Nullable Key next, boolean done) {
        return new Progress(matches, scanned, skippedSecrets, next == null ? null : ByteText.of(next), done);
    }
}
