package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The configuration of a campaign. Immutable.
///
/// @param duration the time after which no new round starts; the first round always runs
/// @param roundDuration the duration of fault injection in each round, excluding recovery and checks
/// @param electionTimeout the members' election timeout
/// @param seed the seed of the first round
/// @param directory the directory for the members' data and logs
/// @param capabilities the optional kinds of fault injection that are enabled
/// @param fileRetention whether to keep the files of rounds that passed
public record Settings(
        Program program,
        int members,
        Duration duration,
        Duration roundDuration,
        Duration electionTimeout,
        long seed,
        Path directory,
        Set<Capability> capabilities,
        FileRetention fileRetention) {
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
        capabilities = Set.copyOf(capabilities);
    }

    int electionMillis() {
        return Math.toIntExact(electionTimeout.toMillis());
    }

    /// Returns the command that replays the round with the given seed.
    String replayCommand(long roundSeed) {
        String disabled = Stream.of(Capability.values())
                .filter(capability -> !capabilities.contains(capability))
                .map(Capability::name)
                .collect(Collectors.joining(","));
        return "bin/lab campaign --seed " + roundSeed + " --members " + members + " --server " + program.name()
                + " --round " + roundDuration.toSeconds() + " --election-timeout " + electionTimeout.toMillis()
                + (disabled.isEmpty() ? "" : " --without " + disabled);
    }
}
