package dev.cetera.ctl.backup;

import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The end of a log, with the data that a resuming recorder needs to recognize the same history. Immutable.
///
/// @param revision the last complete revision
/// @param liveKeys the number of keys at that revision
/// @param digest the digest of that revision's changes; null if they were not received
/// @param completeMillis the latest time at which the cluster is known to have had no later revision
/// @param highestRevision the highest revision that any cluster has reported to this backup directory
public record Position(
        long revision, long liveKeys, @Nullable Digest digest, long completeMillis, long highestRevision) {
    /// Returns this position with a highest revision of at least `knownRevision`, and at least its own revision.
    public Position withHighestRevision(long knownRevision) {
        long highest = Math.max(knownRevision, Math.max(revision, highestRevision));
        return new Position(revision, liveKeys, digest, completeMillis, highest);
    }

    /// Two checksums of one revision: over all its changes, and over its puts only.
    public record Digest(int all, int puts) {
        /// Whether `replayed` has the same changes. It may lack the deletes, which etcd before 3.4.34 and 3.5.16 drops
        /// when it compacts at their revision.
        public boolean matches(Digest replayed) {
            return replayed.all == all || replayed.all == puts;
        }
    }

    /// Computes a [Digest]. Confined to one thread.
    public static final class Digester {
        private final CRC32C all = new CRC32C();
        private final CRC32C puts = new CRC32C();

        public void add(boolean delete, byte[] row) {
            all.update(row);
            if (!delete) {
                puts.update(row);
            }
        }

        /// Returns the digest and resets the digester.
        public Digest finish() {
            var digest = new Digest((int) all.getValue(), (int) puts.getValue());
            all.reset();
            puts.reset();
            return digest;
        }
    }
}
