package dev.cetera.lab.fuzz;

import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/// A parser of external input, with its seeds and the limits on its behavior. Immutable.
///
/// @param name the target's name, in lower-case words
/// @param seeds the valid inputs that mutation starts from
/// @param reader parses one input and checks the result
/// @param expectedExceptions the exceptions that signal invalid input; any other exception is a bug
/// @param mutations the format-aware mutations, which [Recipes] apply
/// @param repair recomputes checksums after a mutation; an input runs both with and without the repair
/// @param budget the resource limits for one input
public record FuzzTarget(
        String name,
        List<byte[]> seeds,
        Reader reader,
        Set<Class<? extends Exception>> expectedExceptions,
        List<Mutation> mutations,
        UnaryOperator<byte[]> repair,
        Budget budget) {

    /// The code under test.
    @FunctionalInterface
    public interface Reader {
        /// Parses the input and returns a label for the result, which a replay prints.
        ///
        /// @throws Exception one of the target's `expectedExceptions`, if the input is invalid
        /// @throws AssertionError if an accepted input yields an inconsistent result
        String read(byte[] input) throws Exception;
    }

    /// The resource limits for one input.
    ///
    /// @param baseBytes the heap allocation allowed for any input
    /// @param bytesPerInputByte the additional allocation allowed per input byte
    /// @param cpuMillis the CPU time allowed
    public record Budget(long baseBytes, long bytesPerInputByte, long cpuMillis) {
        /// The default budget. It allows for the fake disk and the oracle; a parser alone needs far less.
        static final Budget DEFAULT = new Budget(4L << 20, 200, 2_000);

        long forInput(int length) {
            return baseBytes + bytesPerInputByte * length;
        }
    }

    public FuzzTarget {
        seeds = List.copyOf(seeds);
        expectedExceptions = Set.copyOf(expectedExceptions);
        mutations = List.copyOf(mutations);
    }

    /// Returns a target with generic mutations only, no checksum repair and the default budget.
    static FuzzTarget of(
            String name,
            List<byte[]> seeds,
            Set<Class<? extends Exception>> expectedExceptions,
            FuzzTarget.Reader reader) {
        return new FuzzTarget(
                name, seeds, reader, expectedExceptions, List.of(), UnaryOperator.identity(), Budget.DEFAULT);
    }

    FuzzTarget withMutations(Mutation... newMutations) {
        return new FuzzTarget(name, seeds, reader, expectedExceptions, List.of(newMutations), repair, budget);
    }

    FuzzTarget withRepair(UnaryOperator<byte[]> newRepair) {
        return new FuzzTarget(name, seeds, reader, expectedExceptions, mutations, newRepair, budget);
    }

    FuzzTarget withBudget(Budget newBudget) {
        return new FuzzTarget(name, seeds, reader, expectedExceptions, mutations, repair, newBudget);
    }

    boolean isExpected(Throwable error) {
        return expectedExceptions.stream().anyMatch(type -> type.isInstance(error));
    }
}
