package dev.cetera.lab.sim.event;

import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.history.History;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Thrown when a simulation violates a guarantee or fails unexpectedly.
public final class SimulationFailure extends AssertionError {
    private static final long serialVersionUID = 1;

    /// The artifacts of a failed run.
    ///
    /// @param lastLines the last lines of the trace
    /// @param disks each host's disk at the time of the failure
    /// @param traceHash the hash of the whole trace, which a replay reproduces
    public record Artifacts(String lastLines, History history, Map<String, FakeDisk> disks, long traceHash) {}

    private final long seed;
    private final int members;
    private final transient Consumer<Trace.Reader> rerun;
    private final transient Artifacts artifacts;

    /// Creates a failure.
    ///
    /// @param rerun reruns the seed
    public SimulationFailure(
            long seed, int members, Consumer<Trace.Reader> rerun, Throwable cause, Artifacts artifacts) {
        super(
                "seed " + seed + ", " + members + " members: "
                        + (cause instanceof AssertionError ? cause.getMessage() : cause.toString())
                        + "; replay it with '" + replayCommand(seed, members) + "'. Trace:\n" + artifacts.lastLines(),
                cause);
        this.seed = seed;
        this.members = members;
        this.rerun = rerun;
        this.artifacts = artifacts;
    }

    /// Creates the failure of a storage simulation. It has no trace, so the number of disk operations shows whether
    /// a replay matches.
    public static SimulationFailure ofStorageSimulation(long seed, Runnable rerun, Throwable cause, FakeDisk disk) {
        var emptyHistory = new History(List.of(), List.of(), false, 1);
        var artifacts = new Artifacts("(there is no trace)\n", emptyHistory, Map.of("alone", disk), disk.operations());
        return new SimulationFailure(seed, 1, _ -> rerun.run(), cause, artifacts);
    }

    public static String replayCommand(long seed, int members) {
        return "bin/lab sim --members " + members + " --seed " + seed + " --seeds 1";
    }

    /// Reruns the seed and returns whether it fails with the same trace hash.
    ///
    /// @param reader receives the full trace
    public boolean isReproducible(Trace.Reader reader) {
        try {
            rerun.accept(reader);
            return false;
        } catch (SimulationFailure other) {
            return other.artifacts.traceHash() == artifacts.traceHash();
        }
    }

    public long seed() {
        return seed;
    }

    public int members() {
        return members;
    }

    public Artifacts artifacts() {
        return artifacts;
    }
}
