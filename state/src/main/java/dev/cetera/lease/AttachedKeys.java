package dev.cetera.lease;

import java.util.List;

/// The [Lessor]'s read access to the keys of its leases. Thread-safe. A read error is an
/// [java.io.UncheckedIOException].
public interface AttachedKeys {
    /// The keys of an empty store.
    AttachedKeys NONE = new AttachedKeys() {
        @Override
        public long revision() {
            return 1;
        }

        @Override
        public List<byte[]> keys(long leaseId, long afterRevision, byte[] from, int maxKeys) {
            return List.of();
        }

        @Override
        public long count(long leaseId) {
            return 0;
        }
    };

    /// Returns the store's revision, without I/O.
    long revision();

    /// Returns, in order, the first keys at or after `from` that were attached to a lease after a revision: at most
    /// `maxKeys`, and at least one if there is any.
    List<byte[]> keys(long leaseId, long afterRevision, byte[] from, int maxKeys);

    long count(long leaseId);
}
