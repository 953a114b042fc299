package dev.cetera.lab.load;

import java.time.Duration;

/// The parameters of a load, as set by the options of [Bench].
///
/// @param totalRequests the number of requests per run, or 0 to run for `duration`
/// @param rate the total requests per second of all clients, or 0 for no limit
/// @param keys the size of the key space
/// @param listKeys the number of keys per list request
/// @param historyRevisions the number of revisions by which a catch-up watcher starts behind
record Settings(
        int clients,
        int connections,
        long totalRequests,
        Duration duration,
        Duration warmUp,
        long rate,
        int keySize,
        int valueSize,
        int keys,
        int listKeys,
        int watchers,
        int historyRevisions,
        long seed) {

    /// Validates the parameters. An error names the option, its value and the expected range.
    Settings {
        requireAtLeast("--clients", clients, 1);
        requireAtLeast("--conns", connections, 1);
        requireAtLeast("--total", totalRequests, 0);
        requireAtLeast("--duration (in ms)", duration.toMillis(), 100);
        requireAtLeast("--warm-up (in ms)", warmUp.toMillis(), 0);
        requireAtLeast("--rate", rate, 0);
        requireAtLeast("--key-size", keySize, 4);
        requireAtLeast("--val-size", valueSize, 0);
        requireAtLeast("--keys", keys, 1);
        requireAtLeast("--list-keys", listKeys, 1);
        requireAtLeast("--watchers", watchers, 1);
        requireAtLeast("--history", historyRevisions, 1);
        if (keySize < 16 && keys > 1L << (4 * keySize)) {
            throw new IllegalArgumentException(
                    "--keys " + keys + ": too many for keys of " + keySize + " hexadecimal digits");
        }
        if (listKeys > keys) {
            throw new IllegalArgumentException("--list-keys " + listKeys + ": expected at most --keys, " + keys);
        }
    }

    /// Returns settings with enough clients to saturate a server, for commands that measure something other than
    /// these requests.
    static Settings saturating(DatasetOptions datasetOptions, int historyRevisions) {
        return new Settings(
                1000,
                100,
                0,
                Duration.ofSeconds(1),
                Duration.ZERO,
                0,
                datasetOptions.keySize(),
                datasetOptions.valueSize(),
                datasetOptions.keys(),
                1,
                1,
                historyRevisions,
                1);
    }

    /// Returns a copy with the given request rate.
    Settings withRate(long newRate) {
        return new Settings(
                clients,
                connections,
                totalRequests,
                duration,
                warmUp,
                newRate,
                keySize,
                valueSize,
                keys,
                listKeys,
                watchers,
                historyRevisions,
                seed);
    }

    /// Returns a copy with the given number of clients, and at most one connection per client.
    Settings withClients(int newClients) {
        return new Settings(
                newClients,
                Math.min(connections, newClients),
                totalRequests,
                duration,
                warmUp,
                rate,
                keySize,
                valueSize,
                keys,
                listKeys,
                watchers,
                historyRevisions,
                seed);
    }

    /// Returns a copy with the given seed.
    Settings withSeed(long newSeed) {
        return new Settings(
                clients,
                connections,
                totalRequests,
                duration,
                warmUp,
                rate,
                keySize,
                valueSize,
                keys,
                listKeys,
                watchers,
                historyRevisions,
                newSeed);
    }

    private static void requireAtLeast(String option, long value, long minimum) {
        if (value < minimum) {
            throw new IllegalArgumentException(option + " " + value + ": expected at least " + minimum);
        }
    }
}
