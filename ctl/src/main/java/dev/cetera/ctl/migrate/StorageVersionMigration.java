package dev.cetera.ctl.migrate;

import dev.cetera.entry.EntryPayload;
import dev.cetera.golang.GoStrconv;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Changes the storage version of a backend. From 3.5 to 3.7 the schemas differ only in the meta key that holds this
/// version. The cluster version stays as it is. Confined to one thread.
public record StorageVersionMigration(Backend backend, Version target) {
    /// The version of a backend that has a term and no storage version.
    private static final Version IMPLICIT_VERSION = new Version(3, 5, 0);

    /// Parses `X.Y`.
    ///
    /// @throws IllegalArgumentException with etcdutl's message, for another form or a version below 3.5
    public static Version parseTarget(String text) {
        var target = text.matches("\\d+\\.\\d+") ? Version.parse(text + ".0") : null;
        if (target == null && text.matches("[^.]*\\.[^.]*")) {
            var part = text.substring(text.matches("\\d+\\..*") ? text.indexOf('.') + 1 : 0)
                    .split("\\.", -1)[0];
            throw new IllegalArgumentException("failed to parse target version: strconv.ParseInt: parsing "
                    + GoStrconv.quote(part) + ": invalid syntax");
        }
        if (target == null) {
            throw new IllegalArgumentException(
                    "wrong target version format, expected \"X.Y\", got " + GoStrconv.quote(text));
        }
        if (!Feature.RAFT_META_KEYS.in(target)) {
            throw new IllegalArgumentException(
                    "target version " + GoStrconv.quote(target.shortText()) + " not supported. Minimal \"3.5\"");
        }
        return target;
    }

    /// Returns the backend's storage version.
    ///
    /// @throws IOException if it has none, because a release before 3.5 wrote it
    public Version current() throws IOException {
        var stored = backend.get(Bucket.META, MetaKey.STORAGE_VERSION.bytes());
        var version = stored == null ? null : Version.parse(new String(stored, StandardCharsets.US_ASCII));
        if (version != null) {
            return version.withoutPatch();
        }
        var term = backend.get(Bucket.META, MetaKey.TERM.bytes());
        if (term == null || Arrays.equals(term, new byte[Long.BYTES])) {
            throw new IOException("missing term information");
        }
        return IMPLICIT_VERSION;
    }

    /// Returns why the migration is not safe; empty if it is.
    public Optional<String> obstacle(MemberLog log) throws IOException {
        var current = current();
        for (var version : List.of(current, target)) {
            if (Releases.byName(version.shortText()) == null) {
                return Optional.of("cannot create migration plan: version " + GoStrconv.quote(version.text())
                        + " is not supported");
            }
        }
        // The only request that needs a release above 3.5 is the one that etcd's own tests use.
        for (var payload : VersionPolicy.isUpgrade(target, current) ? log.payloads() : List.<EntryPayload>of()) {
            var requiredVersion = payload instanceof EntryPayload.V3(var request)
                    ? Version.parse(request.getDowngradeVersionTest().getVer())
                    : null;
            if (requiredVersion != null && VersionPolicy.isUpgrade(target, requiredVersion)) {
                return Optional.of("cannot downgrade storage, WAL contains newer entries, as the target version ("
                        + target + ") is lower than the version (" + requiredVersion + ") detected from WAL logs");
            }
        }
        return Optional.empty();
    }

    /// Writes the target version and commits.
    public void apply() throws IOException {
        var value = Feature.STORAGE_VERSION.in(target) ? target.text().getBytes(StandardCharsets.US_ASCII) : null;
        backend.write(Bucket.META, MetaKey.STORAGE_VERSION.bytes(), value);
        // A commit includes only the changes made before the consistent index was last set.
        backend.consistentIndex(backend.consistentIndex());
        backend.commit();
    }
}
