package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.service.Values.Secrets;
import java.io.IOException;

/// Streams the readable keys of a prefix, as of one revision, as the text of an [ExportFile]. Secrets are omitted
/// unless the request reveals them. Thread-safe.
public final class Exporter {
    private final KV kv;
    private final KeyScope scope;

    /// The next part of the file, and the counts so far. The file is complete only if the last part is `done`.
    public record Part(String text, long keys, long omittedSecrets, long expectedKeys, boolean done) {}

    public Exporter(KV kv, KeyScope scope) {
        this.kv = kv;
        this.scope = scope;
    }

    /// Sends one [Part] per batch until the file is complete or the sink fails.
    ///
    /// @param revision 0 for the current one
    public void export(Key prefix, long revision, Secrets secrets, Sink sink) throws IOException, InterruptedException {
        var count = new KeyTree(kv, scope).count(prefix, revision);
        if (count.keys() > ExportFile.MAX_KEYS) {
            throw tooLarge("the prefix has " + count.keys() + " keys, and an export holds " + ExportFile.MAX_KEYS);
        }
        var cursor = new RangeCursor(kv, scope, prefix, Key.EMPTY);
        var scan = new PacedScan(cursor, GetOption.DEFAULTS.withRevision(count.revision()));
        var text = new StringBuilder(ExportFile.header(prefix, count.revision()));
        long bytes = 0;
        long keys = 0;
        long omitted = 0;
        while (!cursor.isDone()) {
            for (var pair : scan.next()) {
                if (secrets == Secrets.HIDDEN && Values.isSecret(pair.key())) {
                    omitted++;
                } else {
                    text.append(ExportFile.entry(pair, keys++ == 0));
                }
            }
            var part = text.append(cursor.isDone() ? ExportFile.FOOTER : "").toString();
            text.setLength(0);
            bytes += part.getBytes(UTF_8).length;
            if (bytes > ExportFile.MAX_BYTES) {
                throw tooLarge("the file would be larger than 16 MiB");
            }
            sink.send(new Part(part, keys, omitted, count.keys(), cursor.isDone()));
        }
    }

    private static ConsoleException tooLarge(String cause) {
        return new ConsoleException(
                Reason.TOO_LARGE, cause + "; export a longer prefix, or use ceteractl snapshot save");
    }
}
