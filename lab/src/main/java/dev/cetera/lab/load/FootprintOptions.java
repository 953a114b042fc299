package dev.cetera.lab.load;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of [Footprint] that select its phases and set their sizes.
final class FootprintOptions {
    /// The starts that can be measured.
    enum Phase {
        /// A clean stop and a start.
        RESTART,
        /// A start after `kill -9` under writes.
        KILL,
        /// The first start on a directory that the `--against` server wrote last.
        TAKEOVER;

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
            defaultValue = "restart,kill",
            description = "restart: a start after a clean stop; kill: a start after kill -9 under writes; takeover: the"
                    + " first start on the directory of the --against server, with a fill of its own (default:"
                    + " ${DEFAULT-VALUE}).")
    List<Phase> phases = List.of();

    @Option(
            names = "--heap",
            paramLabel = "SIZE",
            description = "Maximum heap of each Cetera member, such as 512m (default: the JVM's).")
    @Nullable
    String heap;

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
