package dev.cetera.apply;

import dev.cetera.auth.AuthStore;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.function.BiConsumer;

/// Reads the auth buckets from a backend or a snapshot.
final class AuthRows {
    private AuthRows() {}

    @FunctionalInterface
    private interface Source {
        void forEach(Bucket bucket, BiConsumer<byte[], byte[]> visitor) throws IOException;
    }

    static AuthStore.StoredRows of(Backend backend) throws IOException {
        return read(backend::forEach);
    }

    static AuthStore.StoredRows of(Snapshot snapshot) throws IOException {
        return read((bucket, visitor) -> {
            if (snapshot.has(bucket)) {
                var cursor = snapshot.cursor(bucket);
                for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
                    visitor.accept(cursor.key(), cursor.value());
                }
            }
        });
    }

    private static AuthStore.StoredRows read(Source source) throws IOException {
        var settings = new HashMap<String, byte[]>();
        source.forEach(Bucket.AUTH, (key, value) -> settings.put(new String(key, StandardCharsets.UTF_8), value));
        var users = new ArrayList<byte[]>();
        source.forEach(Bucket.AUTH_USERS, (_, value) -> users.add(value));
        var roles = new ArrayList<byte[]>();
        source.forEach(Bucket.AUTH_ROLES, (_, value) -> roles.add(value));
        return new AuthStore.StoredRows(settings, users, roles);
    }
}
