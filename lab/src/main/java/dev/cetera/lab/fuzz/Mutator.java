package dev.cetera.lab.fuzz;

import java.util.Arrays;
import java.util.List;
import java.util.Random;

/// Generates new inputs from a pool of existing ones. Deterministic for a given seed and sequence of pools. Not
/// thread-safe.
final class Mutator {
    /// How many bytes an input may grow beyond the longest seed.
    private static final int MAX_GROWTH = 64 << 10;

    private final FuzzTarget target;
    private final Random random;
    private final int maxLength;

    Mutator(FuzzTarget target, Random random) {
        this.target = target;
        this.random = random;
        this.maxLength =
                target.seeds().stream().mapToInt(seed -> seed.length).max().orElse(0) + MAX_GROWTH;
    }

    /// Returns a mutation of a random input from `pool`, which must not be empty.
    byte[] next(List<byte[]> pool) {
        byte[] input = pool.get(random.nextInt(pool.size()));
        if (random.nextInt(16) == 0) {
            input = splice(input, pool.get(random.nextInt(pool.size())));
        }
        // Usually mutate once: a parser rejects an input at its first error and never reaches the second.
        int changes = random.nextInt(3) == 0 ? 2 + random.nextInt(6) : 1;
        for (int i = 0; i < changes; i++) {
            byte[] changed = mutation().apply(input, random);
            input = changed.length <= maxLength ? changed : input;
        }
        return random.nextBoolean() ? target.repair().apply(input) : input;
    }

    private Mutation mutation() {
        var own = target.mutations();
        return own.isEmpty() || random.nextInt(4) == 0 ? Havoc.ONCE : own.get(random.nextInt(own.size()));
    }

    private byte[] splice(byte[] head, byte[] tail) {
        byte[] begin = Arrays.copyOf(head, random.nextInt(head.length + 1));
        byte[] end = Arrays.copyOfRange(tail, random.nextInt(tail.length + 1), tail.length);
        return Havoc.insert(begin, begin.length, end);
    }
}
