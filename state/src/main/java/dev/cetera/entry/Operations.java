package dev.cetera.entry;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequestOrBuilder;
import java.util.Locale;

/// Names the operation of a v3 request as etcd's metric labels do. Stateless.
public final class Operations {
    private Operations() {}

    /// Returns the request's field name in upper camel case, such as `DeleteRange`.
    public static String name(InternalRaftRequestOrBuilder request) {
        // The frequent operations avoid reflection.
        if (request.hasPut()) {
            return "Put";
        }
        if (request.hasTxn()) {
            return "Txn";
        }
        if (request.hasDeleteRange()) {
            return "DeleteRange";
        }
        if (request.hasLeaseGrant()) {
            return "LeaseGrant";
        }
        if (request.hasLeaseRevoke()) {
            return "LeaseRevoke";
        }
        for (var field : request.getAllFields().keySet()) {
            if (field.getNumber() != InternalRaftRequest.HEADER_FIELD_NUMBER
                    && field.getNumber() != InternalRaftRequest.ID_FIELD_NUMBER) {
                var name = field.getJsonName();
                return name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
            }
        }
        return "Unknown";
    }
}
