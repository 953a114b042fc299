package dev.cetera.client.naming;

import dev.cetera.client.Client;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.PersistentKey;
import java.time.Duration;
import java.util.List;

/// A registry of service addresses. Each address is a key of the form `service/address`. Attach it to a session's lease
/// to have it removed when the serving process ends.
public final class Naming {
    private final KV kv;

    /// Creates a registry that stores its addresses in `kv`.
    public Naming(KV kv) {
        this.kv = kv;
    }

    /// Registers an address of the form `host:port`.
    ///
    /// @param option usually sets a lease
    public void register(String service, String address, PutOption option) {
        kv.put(prefix(service).plus(address), valueOf(address), option);
    }

    /// Registers an address until the result is closed or this process ends, and again after each loss of its lease.
    public static PersistentKey keepRegistered(Client client, String service, String address, Duration ttl) {
        return PersistentKey.create(client, prefix(service).plus(address), valueOf(address), ttl);
    }

    private static Value valueOf(String address) {
        return Value.of("{\"Op\":0,\"Addr\":" + toJsonString(address) + ",\"Metadata\":null}");
    }

    /// Removes an address of a service.
    public void unregister(String service, String address) {
        kv.delete(prefix(service).plus(address));
    }

    /// Lists the registered addresses of a service.
    public List<String> addresses(String service) {
        var prefix = prefix(service);
        return kv.get(KeyRange.prefix(prefix)).kvs().stream()
                .map(keyValue -> keyValue.key().without(prefix.length()).string())
                .toList();
    }

    static Key prefix(String service) {
        return Key.of(service).plus("/");
    }

    /// Returns the text as a JSON string literal.
    static String toJsonString(String text) {
        var json = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                json.append('\\').append(c);
            } else if (c < ' ') {
                json.append("\\u%04x".formatted((int) c));
            } else {
                json.append(c);
            }
        }
        return json.append('"').toString();
    }
}
