package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Program;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of [Capacity].
final class CapacityOptions {
    private static final String JAVA_OPTIONS = "CETERA_JAVA_OPTS";
    private static final int DEFAULT_MEMORY_MIB = 1024;

    @Option(
            names = "--rows",
            paramLabel = "LOAD",
            split = ",",
            defaultValue = "delete,lease-keys,leases,watchers,connections,reads",
            description = "The loads, of: ${COMPLETION-CANDIDATES} (default: all but expiry).")
    List<CapacityRow> rows = List.of();

    @Option(
            names = "--memory",
            paramLabel = "MIB",
            description = "Unreclaimable memory above which a member is killed. Cetera sizes its heap as in a container"
                    + " of this size (default: 1024; none with --size).")
    private @Nullable Integer memoryMib;

    @Option(
            names = "--size",
            description = "Runs each load at this size instead of searching, and on --against only if that is given.")
    @Nullable
    Integer size;

    @Option(names = "--heap", paramLabel = "SIZE", description = "Maximum heap of each Cetera member, such as 256m.")
    private @Nullable String heap;

    @Option(names = "--members", description = "Members; the leader gets the load (default: ${DEFAULT-VALUE}).")
    int members = 1;

    @Option(
            names = "--leases",
            description = "Leases over which the load expiry spreads its keys (default: ${DEFAULT-VALUE}).")
    int leases = 100;

    @Option(
            names = "--watch",
            description = "Requires that a watcher with prev_kv and fragment receives the event of every deleted key.")
    boolean watch;

    boolean areValid() {
        return boundBytes() > 0 && (size == null || size > 0) && members > 0 && leases > 0;
    }

    private boolean isBounded() {
        return memoryMib != null || size == null;
    }

    long boundBytes() {
        return isBounded() ? (long) Objects.requireNonNullElse(memoryMib, DEFAULT_MEMORY_MIB) << 20 : Long.MAX_VALUE;
    }

    /// Returns `program` with the selected memory and heap. Go etcd ignores the variable that sets them.
    Program withMemory(Program program) {
        String inherited = Objects.requireNonNullElse(System.getenv(JAVA_OPTIONS), "");
        return program.withEnvironment(Map.of(
                JAVA_OPTIONS,
                program.environment().getOrDefault(JAVA_OPTIONS, inherited)
                        + (isBounded() ? " -XX:MaxRAM=" + boundBytes() : "")
                        + (heap == null ? "" : " -Xmx" + heap)));
    }
}
