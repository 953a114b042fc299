package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.service.Values.Secrets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;

/// Streams the readable keys of a prefix, as of one revision, as the text of an [ExportFile]. Keys with a lease are
/// omitted, and so are secrets unless the request reveals them. Thread-safe.
public final class Exporter {
    private final KV kv;
    private final KeyScope scope;

    /// The next part of the file, and the counts so far. The file is complete only if the last part is `done`.
    public record Part(
            String text, long keys, long omittedSecrets, long omittedLeased, long expectedKeys, boolean done) {}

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
        var text = new ByteArrayOutputStream();
        var writer = ExportWriter.ofExport(text, prefix, count.revision(), omissions(prefix, secrets));
        while (!cursor.isDone()) {
            for (var pair : scan.next()) {
                writer.add(pair.key(), pair.value().bytes(), pair.lease());
            }
            if (cursor.isDone()) {
                writer.finish();
            }
            if (writer.bytes() > ExportFile.MAX_BYTES) {
                throw tooLarge("the file would be larger than 16 MiB");
            }
            sink.send(new Part(
                    text.toString(UTF_8),
                    writer.keys(),
                    writer.omittedSecrets(),
                    writer.omittedLeased(),
                    count.keys(),
                    cursor.isDone()));
            text.reset();
        }
    }

    private Set<Omission> omissions(Key prefix, Secrets secrets) {
        var omitted = EnumSet.of(Omission.LEASED);
        if (secrets == Secrets.HIDDEN) {
            omitted.add(Omission.SECRETS);
        }
        if (!scope.require(prefix).equals(KeyScope.ALL.require(prefix))) {
            omitted.add(Omission.UNREADABLE);
        }
        return omitted;
    }

    private static ConsoleException tooLarge(String cause) {
        return new ConsoleException(Reason.TOO_LARGE, cause + "; export a longer prefix, or use ceteractl export");
    }
}
