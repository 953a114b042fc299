package dev.cetera.lab.fuzz;

import java.util.Random;

/// A way to mutate an input. Deterministic for a given random sequence.
@FunctionalInterface
public interface Mutation {
    /// Returns a mutated copy. Does not modify `input`.
    byte[] apply(byte[] input, Random random);
}
