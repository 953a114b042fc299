package dev.cetera.console;

import java.util.List;

/// The load on a cluster's Cetera members in about the last minute, and its largest prefixes. Prefixes and names have
/// the escapes of a Go string.
///
/// @param storedRevision the revision of `stored`, or 0 until the first scan has ended
/// @param historyNote says that history takes more space than `stored`, and how to examine it; else empty
/// @param members the members whose load is included
/// @param missing each other member, with the reason
public record UsageReport(
        List<Load> prefixes,
        List<Load> clients,
        List<Stored> stored,
        long storedRevision,
        String historyNote,
        List<String> members,
        List<String> missing) {
    /// The rates of a prefix or client, per second.
    ///
    /// @param kind `prefix`, `user`, `certificate` or `address`
    /// @param seconds the sum of the requests' latencies, which is the mean number of requests in progress
    public record Load(
            String kind,
            String name,
            double requests,
            double readBytes,
            double writtenBytes,
            double watchEvents,
            double seconds) {
        public Load plus(Load other) {
            return new Load(
                    kind,
                    name,
                    requests + other.requests,
                    readBytes + other.readBytes,
                    writtenBytes + other.writtenBytes,
                    watchEvents + other.watchEvents,
                    seconds + other.seconds);
        }
    }

    /// The live keys of a prefix.
    public record Stored(String prefix, long keys, long bytes) {}
}
