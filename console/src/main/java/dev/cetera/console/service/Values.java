package dev.cetera.console.service;

import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import dev.cetera.console.value.DecodedValue;
import dev.cetera.console.value.DecodedValue.Format;
import dev.cetera.console.value.DecodedValue.Rendering;
import dev.cetera.console.value.JsonLayout;
import dev.cetera.console.value.LineDiff;
import dev.cetera.console.value.Syntax;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Reads a key's value, its history and the differences between its revisions. Results contain no part of a secret's
/// value unless the request reveals it. Thread-safe.
public final class Values {
    private static final int PREVIEW_CHARS = 64 << 10;
    private static final int MAX_CHARS = 8 << 20;
    private static final int HISTORY_PAGE = 25;

    private final KV kv;

    /// Whether a request may return a secret.
    public enum Secrets {
        HIDDEN,
        REVEALED
    }

    /// A key's metadata.
    ///
    /// @param lease the lease ID in hexadecimal; null for none
    public record Metadata(
            long createRevision,
            long modRevision,
            long version,
            @Nullable String lease,
            int size,
            boolean secret) {}

    /// A value for display.
    ///
    /// @param rendering null for a hidden secret
    public record Detail(
            Metadata metadata,
            @Nullable String kind,
            List<Format> formats,
            @Nullable Rendering rendering) {}

    /// A value for editing: the text itself, or its bytes in hexadecimal if a text field would change them.
    ///
    /// @param indented the text of one-line JSON with indentation; otherwise null
    /// @param syntax the syntax in which the text is valid; null for none
    public record Source(
            long modRevision,
            Format format,
            String text,
            @Nullable String indented,
            @Nullable Syntax syntax) {}

    /// The revision of a key's last put, or 0 if the key does not exist.
    public record Head(long modRevision) {}

    /// The differences between two versions of a key.
    ///
    /// @param from the revision that wrote the first version; 0 if the key did not exist
    /// @param to the same for the second version
    public record Comparison(long from, long to, List<LineDiff.Line> lines, boolean truncated) {}

    /// One put of a key.
    ///
    /// @param readableAt a revision at which this version can be read, even if `revision` is compacted
    public record Version(long revision, long version, long readableAt) {}

    /// The reason that a page of history ends.
    public enum HistoryEnd {
        CREATED,
        COMPACTED,
        MORE
    }

    /// Versions of a key, newest first.
    public record History(List<Version> versions, HistoryEnd end) {}

    public Values(KV kv) {
        this.kv = kv;
    }

    /// Returns whether Kubernetes would store a secret at `key`. Any root prefix matches, because it is configurable.
    public static boolean isSecret(Key key) {
        return ("/" + key.string()).contains("/secrets/");
    }

    /// Reads a key as of `revision` (0 for the current revision).
    ///
    /// @param untruncated whether to render more than the start of a long value
    public Detail detail(Key key, long revision, @Nullable Format format, boolean untruncated, Secrets secrets) {
        var keyValue = require(key, revision);
        var metadata = new Metadata(
                keyValue.createRevision(),
                keyValue.modRevision(),
                keyValue.version(),
                keyValue.lease() == 0 ? null : Long.toHexString(keyValue.lease()),
                keyValue.value().length(),
                isSecret(key));
        if (isSecret(key) && secrets == Secrets.HIDDEN) {
            return new Detail(metadata, null, List.of(), null);
        }
        var value = new DecodedValue(keyValue.value().bytes());
        return new Detail(
                metadata, value.kind(), value.formats(), value.render(format, untruncated ? MAX_CHARS : PREVIEW_CHARS));
    }

    /// Reads the current value for editing.
    public Source source(Key key, Secrets secrets) {
        requireVisible(key, secrets);
        var keyValue = require(key, 0);
        var bytes = keyValue.value().bytes();
        if (!ByteText.isPlain(bytes)) {
            return new Source(
                    keyValue.modRevision(),
                    Format.HEX,
                    HexFormat.ofDelimiter(" ").formatHex(bytes),
                    null,
                    null);
        }
        var text = keyValue.value().string();
        var syntax = Syntax.guess(key.string(), text);
        boolean valid = syntax != null && syntax.findError(text) == null;
        return new Source(keyValue.modRevision(), Format.TEXT, text, JsonLayout.indent(text), valid ? syntax : null);
    }

    /// Reads a key's current revision without its value.
    public Head head(Key key) {
        return new Head(modRevision(
                kv.get(KeyRange.of(key), GetOption.DEFAULTS.withKeysOnly()).first()));
    }

    /// Lists a page of versions, from `revision` (0 for the current revision) back toward the key's creation.
    public History history(Key key, long revision) {
        var versions = new ArrayList<Version>();
        long readRevision = revision;
        while (versions.size() < HISTORY_PAGE) {
            GetResponse response;
            try {
                response = kv.get(
                        KeyRange.of(key),
                        GetOption.DEFAULTS.withRevision(readRevision).withKeysOnly());
            } catch (EtcdException e) {
                if (ConsoleException.reason(e) != Reason.COMPACTED) {
                    throw e;
                }
                return new History(versions, HistoryEnd.COMPACTED);
            }
            var keyValue = response.first();
            long readableAt = readRevision == 0 ? response.header().revision() : readRevision;
            keyValue.ifPresent(put -> versions.add(new Version(put.modRevision(), put.version(), readableAt)));
            if (keyValue.isEmpty() || keyValue.get().version() == 1) {
                return new History(versions, HistoryEnd.CREATED);
            }
            readRevision = keyValue.get().modRevision() - 1;
        }
        return new History(versions, HistoryEnd.MORE);
    }

    /// Compares the key's values as of two revisions. A missing key counts as empty.
    public Comparison diff(Key key, long from, long to, Secrets secrets) {
        requireVisible(key, secrets);
        var first = read(key, from);
        var second = read(key, to);
        var diff = LineDiff.ofValues(bytes(first), bytes(second));
        return new Comparison(modRevision(first), modRevision(second), diff.lines(), diff.truncated());
    }

    private static long modRevision(Optional<KeyValue> keyValue) {
        return keyValue.map(KeyValue::modRevision).orElse(0L);
    }

    private static byte[] bytes(Optional<KeyValue> keyValue) {
        return keyValue.map(entry -> entry.value().bytes()).orElse(new byte[0]);
    }

    private static void requireVisible(Key key, Secrets secrets) {
        if (isSecret(key) && secrets == Secrets.HIDDEN) {
            throw new ConsoleException(Reason.FORBIDDEN, "the value is a secret; reveal it first");
        }
    }

    private KeyValue require(Key key, long revision) {
        return read(key, revision).orElseThrow(() -> new ConsoleException(Reason.NOT_FOUND, "the key does not exist"));
    }

    private Optional<KeyValue> read(Key key, long revision) {
        return kv.get(KeyRange.of(key), GetOption.DEFAULTS.withRevision(revision))
                .first();
    }
}
