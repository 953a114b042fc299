package dev.cetera.lab.load;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import picocli.CommandLine.Option;

/// The options of `bin/lab pauses --mix`.
final class MixOptions {
    /// A load of [MixLoads].
    enum Kind {
        READERS,
        STEADY,
        STALLED,
        PROXY,
        WATCH,
        SCANS,
        REVOKE,
        /// The loads above at once.
        ALL,
        DELETE;

        List<Kind> parts() {
            return this == ALL ? List.copyOf(EnumSet.range(READERS, REVOKE)) : List.of(this);
        }

        /// Returns whether the load has large entries, for which other writes and linearizable reads have to wait.
        boolean hasLargeEntries() {
            return this == WATCH || this == REVOKE || this == ALL || this == DELETE;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--mix",
            paramLabel = "LOAD",
            split = ",",
            description = "Instead, run these loads in turn on three members sized for 1 GiB, each for --least seconds,"
                    + " and fail if they harm a well-behaved client. Of: ${COMPLETION-CANDIDATES}.")
    List<Kind> loads = new ArrayList<>();

    @Option(
            names = "--soak",
            description = "With --mix: repeat the deletions, compact, and print the members' resources 30 times.")
    boolean soak;

    @Option(names = "--readers", description = "Connections of the load readers (default: ${DEFAULT-VALUE}).")
    int readers = 12_000;

    @Option(names = "--steady-readers", description = "Connections of the load steady (default: ${DEFAULT-VALUE}).")
    int steadyReaders = 300;

    @Option(names = "--watch-keys", description = "Keys of the load watch (default: ${DEFAULT-VALUE}).")
    int watchKeys = 40_000;

    @Option(names = "--scan-keys", description = "Keys of the load scans (default: ${DEFAULT-VALUE}).")
    int scanKeys = 1_000_000;

    @Option(names = "--revoke-keys", description = "Keys of the load revoke (default: ${DEFAULT-VALUE}).")
    int revokeKeys = 1_200_000;

    @Option(names = "--delete-keys", description = "Keys of the load delete (default: ${DEFAULT-VALUE}).")
    int deleteKeys = 5_000_000;

    @Option(
            names = "--quota",
            paramLabel = "MIB",
            description = "Backend quota with --mix (default: ${DEFAULT-VALUE}).")
    int quotaMib = 2048;

    boolean areValid() {
        return IntStream.of(readers, steadyReaders, watchKeys, scanKeys, revokeKeys, deleteKeys, quotaMib)
                        .allMatch(size -> size > 0)
                && !(soak && loads.isEmpty());
    }
}
