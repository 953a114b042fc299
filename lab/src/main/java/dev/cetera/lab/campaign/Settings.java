package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The configuration of a campaign. Immutable.
///
/// @param length the time after which no new round starts; the first round always runs
/// @param round the duration of fault injection in each round, excluding recovery and checks
/// @param electionTimeout the members' election timeout
/// @param seed the seed of the first round
/// @param directory the directory for the members' data and logs
/// @param means the optional kinds of fault injection that are enabled
/// @param leavings whether to keep the files of rounds that passed
public record Settings(
        Program program,
        int members,
        Duration length,
        Duration round,
        Duration electionTimeout,
        long seed,
        Path directory,
        Set<Capability> means,
        FileRetention leavings) {
    /// A kind of fault injection that only some machines support.
    public enum Capability {
        /// Full disks. Requires permission to mount file systems.
        DISKS,
        /// Wall-clock steps. Requires libfaketime.
        CLOCKS
    }

    /// Whether a round's files are kept.
    public enum FileRetention {
        KEPT,
        DELETED
    }

    public Settings {
        means = Set.copyOf(means);
    }

    int electionMillis() {
        return Math.toIntExact(electionTimeout.toMillis());
    }

    /// Returns the command that replays the round with the given seed.
    String again(long roundSeed) {
        String disabled = Stream.of(Capability.values())
                .filter(capability -> !means.contains(capability))
                .map(Capability::name)
                .collect(Collectors.joining(","));
        return "bin/lab campaign --seed " + roundSeed + " --members " + members + " --server " + program.name()
                + " --round " + round.toSeconds() + " --election-timeout " + electionTimeout.toMillis()
                + (disabled.isEmpty() ? "" : " --without " + disabled);
    }
}
