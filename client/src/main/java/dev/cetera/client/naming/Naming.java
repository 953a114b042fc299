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
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/// A registry of service addresses. Each is a key of the form `service/ID`, whose value has the address as in etcd's Go
/// client. The ID is the address unless you give one. Attach the key to a session's lease to have it removed when the
/// serving process ends.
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
        kv.put(prefix(service).plus(address), valueOf(address, Map.of()), option);
    }

    /// Registers an address until the result is closed or this process ends, and again after each loss of its lease.
    public static PersistentKey keepRegistered(Client client, String service, String address, Duration ttl) {
        return keepRegistered(client, service, address, address, Map.of(), ttl);
    }

    /// The same with an ID of the caller's choice, and with metadata that [#endpoints] returns.
    public static PersistentKey keepRegistered(
            Client client, String service, String id, String address, Map<String, String> metadata, Duration ttl) {
        return PersistentKey.create(client, prefix(service).plus(id), valueOf(address, metadata), ttl);
    }

    private static Value valueOf(String address, Map<String, String> metadata) {
        var fields = new StringJoiner(",", "{", "}").setEmptyValue("null");
        new TreeMap<>(metadata).forEach((name, text) -> fields.add(toJsonString(name) + ":" + toJsonString(text)));
        return Value.of("{\"Op\":0,\"Addr\":" + toJsonString(address) + ",\"Metadata\":" + fields + "}");
    }

    /// Removes an instance of a service by its ID, which is its address unless it was registered with another.
    public void unregister(String service, String address) {
        kv.delete(prefix(service).plus(address));
    }

    /// Lists the registered addresses of a service.
    public List<String> addresses(String service) {
        return endpoints(service).stream().map(ServiceEndpoint::address).toList();
    }

    /// Lists the registered instances of a service, in the order of their IDs.
    public List<ServiceEndpoint> endpoints(String service) {
        var prefix = prefix(service);
        return kv.get(KeyRange.prefix(prefix)).kvs().stream()
                .map(keyValue -> ServiceEndpoint.of(prefix, keyValue))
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
            } else if (c < ' ' || (c >= 0x7f && c <= 0x9f) || c >= 0xfffe) {
                json.append("\\u%04x".formatted((int) c));
            } else {
                json.append(c);
            }
        }
        return json.append('"').toString();
    }
}
