package dev.cetera.lab.load;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of [Footprint] that select its phases and set their sizes.
final class FootprintOptions {
    /// The optional parts of a run, in the order in which they follow the fill.
    enum Phase {
        /// The CPU time of warm puts and gets.
        REQUESTS,
        /// The CPU time of a compaction of few overwrites.
        COMPACTION,
        /// A clean stop and a start.
        RESTART,
        /// The cost of many puts with compactions in between.
        OVERWRITES,
        WATCHERS,
        SOCKETS,
        /// The latency of small requests beside background work, a large compaction and a defragmentation.
        PAUSES,
        /// A start after `kill -9` under writes.
        KILL;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--key-layout",
            paramLabel = "LAYOUT",
            description = "hex: keys of --key-size bytes in ascending order; kubernetes: paths of about 60 bytes in"
                    + " random order (default: ${DEFAULT-VALUE}).")
    KeyLayout keyLayout = KeyLayout.HEX;

    @Option(
            names = "--phases",
            paramLabel = "PHASE",
            split = ",",
            defaultValue = "restart,overwrites,watchers,sockets,kill",
            description = "What to measure after writing the keys. The phases run in this order:"
                    + " ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
    List<Phase> phases = List.of();

    @Option(
            names = "--heap",
            paramLabel = "SIZE",
            description = "Maximum heap of each Cetera member, such as 512m (default: the JVM's).")
    @Nullable
    String heap;

    @Option(names = "--quota", paramLabel = "BYTES", description = "Backend quota (default: 64 GiB).")
    long quotaBytes = 64L << 30;

    @Option(
            names = "--requests",
            description = "Puts, and gets, in each round of the phase requests (default: ${DEFAULT-VALUE}).")
    int requests = 200_000;

    @Option(
            names = "--rounds",
            description = "Rounds of the phases requests and compaction, which report the median. One more round"
                    + " comes first and is not measured (default: ${DEFAULT-VALUE}).")
    int rounds = 3;

    @Option(
            names = "--overwrites",
            description = "Number of overwriting puts, with ten compactions in between; 0 skips them (default:"
                    + " ${DEFAULT-VALUE}).")
    int overwrites = 1_000_000;

    @Option(names = "--watchers", description = "Number of watchers, one key each (default: ${DEFAULT-VALUE}).")
    int watchers = 10_000;

    @Option(names = "--sockets", description = "Number of idle connections (default: ${DEFAULT-VALUE}).")
    int sockets = 10_000;

    @Option(
            names = "--history",
            description = "Keys that the phase pauses overwrites before its compaction, at most --keys (default:"
                    + " ${DEFAULT-VALUE}).")
    int historyKeys = 1_000_000;

    @Option(
            names = "--log-entries",
            description = "Puts just before the member is killed, as many as occur between two snapshots (default:"
                    + " ${DEFAULT-VALUE}).")
    int logEntries = 100_000;

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            description = "Delay before measuring memory, for garbage collection and page write-back (default:"
                    + " ${DEFAULT-VALUE}).")
    double settleSeconds = 5;
}
