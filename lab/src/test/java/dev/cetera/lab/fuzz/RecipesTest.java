package dev.cetera.lab.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.fuzz.Oracle.Verdict;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
final class RecipesTest {
    @Test
    void aRecipeMutatesItsSeedAndOtherInputsAreUnchanged() {
        var target = FuzzTarget.of("append", List.of(new byte[] {1}, new byte[] {2}), Set.of(), _ -> "valid")
                .withMutations((input, _) -> Arrays.copyOf(input, input.length + 1));

        assertThat(Recipes.expand(target, Recipes.recipe(1, 3))).containsExactly(new byte[] {2, 0, 0, 0});
        assertThat(Recipes.expand(target, new byte[] {7})).containsExactly(new byte[] {7});
    }

    @Test
    void recipesAreDeterministicAndDiffer() throws IOException {
        for (var name : List.of("wal", "bolt", "message", "v2-tree", "flags", "entries")) {
            var target = Targets.named(name);
            var hashes = new HashSet<Integer>();
            for (int i = 0; i < 50; i++) {
                byte[] input = Recipes.expand(target, Recipes.recipe(0, i)).getFirst();
                assertThat(Recipes.expand(target, Recipes.recipe(0, i)).getFirst())
                        .isEqualTo(input);
                hashes.add(Arrays.hashCode(input));
            }
            assertThat(hashes).as(name).hasSizeGreaterThan(25);
        }
    }

    @Test
    void expansionRepairsChecksumsOfMutatedInput() throws IOException {
        var target = Targets.named("wal");
        int repairedCount = 0;
        for (int offset = 0; offset < target.seeds().getFirst().length; offset++) {
            byte[] corrupted = target.seeds().getFirst().clone();
            corrupted[offset] ^= 1;
            var inputs = Recipes.expand(target, corrupted);
            if (Oracle.evaluate(target, inputs.getFirst()).toString().contains("crc mismatch")
                    && Oracle.evaluate(target, inputs.getLast()) instanceof Verdict.Accepted) {
                repairedCount++;
            }
        }
        assertThat(repairedCount).isPositive();
    }
}
