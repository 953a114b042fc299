package dev.cetera.http.v2;

import dev.cetera.golang.RawText;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The key patterns of a v2 role. A pattern that ends in `*` is a prefix; any other is one key. Immutable.
///
/// @param read null if the list was never given, which etcd distinguishes from an empty one
record Permissions(@Nullable List<String> read, @Nullable List<String> write) {
    static final Permissions ALL = new Permissions(List.of("/*"), List.of("/*"));

    static Permissions of(JsonFields fields) {
        var kv = fields.object("kv");
        return new Permissions(kv.strings("read"), kv.strings("write"));
    }

    boolean isEmpty() {
        return orEmpty(read).isEmpty() && orEmpty(write).isEmpty();
    }

    /// Returns whether a pattern permits the access. A recursive request needs a prefix pattern.
    boolean allows(String key, boolean isRead, boolean recursive) {
        return orEmpty(isRead ? read : write).stream()
                .anyMatch(pattern -> pattern.endsWith("*")
                        ? key.startsWith(pattern.substring(0, pattern.length() - 1))
                        : !recursive && key.equals(pattern));
    }

    /// Returns these permissions with the grants and revocations applied, and the lists sorted. Revoking a pattern
    /// that is not held is not an error.
    ///
    /// @throws V2Exception if a granted pattern is already held
    Permissions grantAndRevoke(Permissions grant, Permissions revoke) {
        return new Permissions(
                grantAndRevoke(read, grant.read, revoke.read, "read"),
                grantAndRevoke(write, grant.write, revoke.write, "write"));
    }

    private static List<String> grantAndRevoke(
            @Nullable List<String> current, @Nullable List<String> grant, @Nullable List<String> revoke, String kind) {
        var patterns = new TreeSet<>(RawText::compare);
        patterns.addAll(orEmpty(current));
        for (var pattern : orEmpty(grant)) {
            if (!patterns.add(pattern)) {
                throw new V2Exception(409, "auth: Granting duplicate " + kind + " permission " + pattern);
            }
        }
        orEmpty(revoke).forEach(patterns::remove);
        return List.copyOf(patterns);
    }

    static List<String> orEmpty(@Nullable List<String> list) {
        return list == null ? List.of() : list;
    }

    String json() {
        return "{\"kv\":{\"read\":" + JsonFields.json(read) + ",\"write\":" + JsonFields.json(write) + "}}";
    }
}
