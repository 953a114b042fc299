package dev.cetera.client;

/// Options for a put.
///
/// @param lease the ID of the lease whose end deletes the key; 0 for none
/// @param keeps which part of the key's current state is preserved
/// @param previous whether the response includes the previous key-value pair
public record PutOption(long lease, Keeps keeps, Previous previous) {
    /// Replaces the value, attaches no lease, and omits the previous key-value pair.
    public static final PutOption DEFAULTS = new PutOption(0, Keeps.NOTHING, Previous.LEFT_OUT);

    /// What a put leaves unchanged (etcd's `ignore_value` and `ignore_lease`). Except with `NOTHING`, the key must
    /// exist.
    public enum Keeps {
        NOTHING,
        VALUE,
        LEASE
    }

    /// Returns a copy that attaches the key to a lease.
    public PutOption withLease(long id) {
        return new PutOption(id, keeps, previous);
    }

    /// Returns a copy that includes the previous key-value pair in the response.
    public PutOption withPrevious() {
        return new PutOption(lease, keeps, Previous.RETURNED);
    }

    /// Returns a copy that changes only the lease (etcd's `ignore_value`). The value of the put must be empty.
    public PutOption keepingValue() {
        return new PutOption(lease, Keeps.VALUE, previous);
    }

    /// Returns a copy that changes only the value (etcd's `ignore_lease`). No lease may be set.
    public PutOption keepingLease() {
        return new PutOption(lease, Keeps.LEASE, previous);
    }
}
