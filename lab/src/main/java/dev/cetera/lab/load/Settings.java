package dev.cetera.lab.load;

/// The parameters of a load.
///
/// @param rate the total requests per second of all clients, or 0 for no limit
/// @param keys the size of the key space
/// @param historyRevisions the number of revisions by which a catch-up watcher starts behind
record Settings(
        int clients,
        int connections,
        long rate,
        int keySize,
        int valueSize,
        int keys,
        int historyRevisions,
        long seed) {
    /// Validates the parameters. An error names the option, its value and the expected range.
    Settings {
        requireAtLeast("--clients", clients, 1);
        requireAtLeast("--key-size", keySize, 4);
        requireAtLeast("--val-size", valueSize, 0);
        requireAtLeast("--keys", keys, 1);
        requireAtLeast("--history", historyRevisions, 1);
        if (keySize < 16 && keys > 1L << (4 * keySize)) {
            throw new IllegalArgumentException(
                    "--keys " + keys + ": too many for keys of " + keySize + " hexadecimal digits");
        }
    }

    /// Returns settings with enough clients to saturate a server.
    static Settings saturating(DatasetOptions options, int historyRevisions) {
        return new Settings(1000, 100, 0, options.keySize(), options.valueSize(), options.keys(), historyRevisions, 1);
    }

    Settings withRate(long newRate) {
        return new Settings(clients, connections, newRate, keySize, valueSize, keys, historyRevisions, seed);
    }

    /// Returns a copy with the given number of clients, and at most one connection per client.
    Settings withClients(int newClients) {
        return new Settings(
                newClients, Math.min(connections, newClients), rate, keySize, valueSize, keys, historyRevisions, seed);
    }

    Settings withSeed(long newSeed) {
        return new Settings(clients, connections, rate, keySize, valueSize, keys, historyRevisions, newSeed);
    }

    private static void requireAtLeast(String option, long value, long minimum) {
        if (value < minimum) {
            throw new IllegalArgumentException(option + " " + value + ": expected at least " + minimum);
        }
    }
}
