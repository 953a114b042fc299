package dev.cetera.lab.load;

import picocli.CommandLine.Option;

/// The options that define the data set.
final class DatasetOptions {
    @Option(names = "--keys", description = "Number of keys (default: ${DEFAULT-VALUE}).")
    private int keys;

    @Option(names = "--key-size", description = "Key size in bytes (default: ${DEFAULT-VALUE}).")
    private int keySize = 8;

    @Option(names = "--val-size", description = "Value size in bytes (default: ${DEFAULT-VALUE}).")
    private int valueSize = 256;

    /// Creates the options with `keys` as the default for `--keys`.
    DatasetOptions(int keys) {
        this.keys = keys;
    }

    int keys() {
        return keys;
    }

    int keySize() {
        return keySize;
    }

    int valueSize() {
        return valueSize;
    }
}
