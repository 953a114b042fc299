package dev.cetera.lab.load;

import java.io.IOException;
import java.util.Locale;

/// The loads of [Capacity].
enum CapacityRow {
    /// Keys that one request deletes.
    DELETE(4 << 10),
    /// Keys on one lease, which is then revoked.
    LEASE_KEYS(4 << 10),
    /// Keys on several leases that expire together.
    EXPIRY(4 << 10),
    LEASES(0),
    /// Watchers of one key each.
    WATCHERS(0),
    /// gRPC connections that stay open after one request.
    CONNECTIONS(0),
    /// Clients that read the same large range at once.
    READS(64 << 20);

    /// More memory than etcd needs for one unit of the load; 0 if the load [#isIncremental].
    private final long unitBytes;

    CapacityRow(long unitBytes) {
        this.unitBytes = unitBytes;
    }

    /// Returns whether a larger load continues a smaller one, so that one member suffices to find the limit.
    boolean isIncremental() {
        return unitBytes == 0;
    }

    /// Returns the size at which a search starts.
    int firstSize(long boundBytes) {
        return Math.clamp(boundBytes / unitBytes, 1, Integer.MAX_VALUE);
    }

    /// Returns if the member has served the load, and throws otherwise.
    void run(CapacityRun run, int size) throws IOException, InterruptedException {
        switch (this) {
            case DELETE -> new DeletionLoads(run).delete(size);
            case LEASE_KEYS -> new DeletionLoads(run).revoke(size);
            case EXPIRY -> new DeletionLoads(run).expire(size);
            case LEASES -> new ClientLoads(run).grantLeases(size);
            case WATCHERS -> new ClientLoads(run).openWatchers(size);
            case CONNECTIONS -> new ClientLoads(run).openConnections(size);
            case READS -> new ClientLoads(run).sendReads(size);
        }
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
