package dev.cetera.limits;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoStrconv;
import dev.cetera.rpc.call.Client;
import java.util.ArrayList;

/// One maximum from the limits file, with the requests to which it applies. Immutable.
///
/// @param max in bytes, keys or writes
/// @param maxText the maximum as the file gives it
public record Limit(Scope scope, Kind kind, long max, String maxText) {
    public enum Kind {
        MAX_BYTES("max-bytes"),
        MAX_KEYS("max-keys"),
        WRITES("writes-per-second"),
        READ_BYTES("read-bytes-per-second");

        final String field;

        Kind(String field) {
            this.field = field;
        }

        boolean isQuota() {
            return this == MAX_BYTES || this == MAX_KEYS;
        }

        boolean countsBytes() {
            return this == MAX_BYTES || this == READ_BYTES;
        }
    }

    /// The requests to which a limit applies. An empty component matches all.
    ///
    /// @param user a user or, for a client that is no user, the common name of its certificate
    /// @param address an IP address in its canonical form
    public record Scope(ByteString prefix, String user, String address) {
        boolean includes(Client client) {
            return (user.isEmpty() || (client.kind() != Client.Kind.ADDRESS && user.equals(client.name())))
                    && (address.isEmpty() || address.equals(client.connection().host()));
        }

        /// Returns whether a range, with its end as in a request, can contain a key with the prefix.
        boolean overlaps(ByteString key, ByteString end) {
            var order = ByteString.unsignedLexicographicalComparator();
            if (key.startsWith(prefix)) {
                return true;
            }
            boolean unbounded = end.size() == 1 && end.byteAt(0) == 0;
            return order.compare(key, prefix) < 0 && (unbounded || order.compare(end, prefix) > 0);
        }
    }

    /// Returns a description such as `max-bytes 200MiB for prefix "/registry/events/"`.
    @Override
    public String toString() {
        var parts = new ArrayList<String>();
        if (!scope.user.isEmpty()) {
            parts.add("user " + GoStrconv.quote(scope.user));
        }
        if (!scope.address.isEmpty()) {
            parts.add("address " + scope.address);
        }
        if (!scope.prefix.isEmpty() || parts.isEmpty()) {
            parts.add("prefix " + GoStrconv.quote(scope.prefix));
        }
        return kind.field + " " + maxText + " for " + String.join(" and ", parts);
    }
}
