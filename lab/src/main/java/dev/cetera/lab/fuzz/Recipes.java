package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/// Makes a target's format-aware mutations available to Jazzer, which has no hook for a custom mutator. A
/// recipe is a short input that stands for a mutated seed:
///
/// ```
/// "RECIPE" | seed index u8 | for each mutation: random seed u32
/// ```
///
/// Jazzer mutates a recipe like any other input, and so searches sequences of mutations by coverage. Stateless.
final class Recipes {
    private static final byte[] MAGIC = "RECIPE".getBytes(US_ASCII);
    private static final int MAX_STEPS = 8;

    /// How many bytes an input may grow beyond the longest seed.
    private static final int MAX_GROWTH = 64 << 10;

    private Recipes() {}

    /// Returns one of a fixed series of recipes, each of which mutates the seed with the given index one to
    /// three times.
    static byte[] recipe(int seedIndex, int number) {
        // Mostly one mutation, because a parser rejects an input at its first error.
        int steps = Math.max(1, number % 4);
        var recipe = ByteBuffer.allocate(MAGIC.length + 1 + Integer.BYTES * steps);
        recipe.put(MAGIC).put((byte) seedIndex);
        for (int step = 0; step < steps; step++) {
            recipe.putInt(number * MAX_STEPS + step);
        }
        return recipe.array();
    }

    static int maxInputLength(FuzzTarget target) {
        return target.seeds().stream().mapToInt(seed -> seed.length).max().orElse(0) + MAX_GROWTH;
    }

    /// Returns the inputs to run for the bytes that Jazzer generated: a recipe's result or else the bytes
    /// themselves, followed by a copy with repaired checksums if that differs.
    static List<byte[]> expand(FuzzTarget target, byte[] generated) {
        byte[] input = isRecipe(generated) ? apply(target, generated) : generated;
        byte[] repaired = target.repair().apply(input);
        return Arrays.equals(input, repaired) ? List.of(input) : List.of(input, repaired);
    }

    private static boolean isRecipe(byte[] input) {
        return input.length > MAGIC.length && Arrays.equals(input, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
    }

    private static byte[] apply(FuzzTarget target, byte[] recipe) {
        var steps = ByteBuffer.wrap(recipe).position(MAGIC.length);
        byte[] input = target.seeds().get((steps.get() & 0xff) % target.seeds().size());
        int maxLength = maxInputLength(target);
        var mutations = target.mutations();
        for (int i = 0; i < MAX_STEPS && steps.remaining() >= Integer.BYTES; i++) {
            // The first values of Random are correlated for similar seeds.
            var random = new Random(new SplittableRandom(steps.getInt()).nextLong());
            var mutation = mutations.isEmpty() ? Havoc.INSTANCE : mutations.get(random.nextInt(mutations.size()));
            byte[] mutated = mutation.apply(input, random);
            input = mutated.length <= maxLength ? mutated : input;
        }
        return input;
    }
}
