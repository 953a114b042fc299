package dev.cetera.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ChildrenTest {
    @Test
    void behavesAsASortedMapAndKeepsEarlierVersions() {
        for (long seed : Seeds.of(1)) {
            var random = new Random(seed);
            var model = new TreeMap<String, TreeNode>();
            var children = Children.NONE;
            for (int round = 0; round < 50; round++) {
                var earlier = children;
                var earlierNodes = List.copyOf(model.values());
                for (int i = 0; i < 100; i++) {
                    var node = TreeNode.file("/" + random.nextInt(300), "", i);
                    if (random.nextBoolean()) {
                        model.put(node.path, node);
                        children = children.with(node);
                    } else {
                        model.remove(node.path);
                        children = children.without(node.path);
                    }
                    assertThat(children.get(node.path)).isSameAs(model.get(node.path));
                }
                assertThat(children).containsExactlyElementsOf(model.values());
                assertThat(earlier).containsExactlyElementsOf(earlierNodes);
            }
        }
    }

    @Test
    void avlTreeStaysBalancedUnderFifoInsertsAndDeletes() {
        var children = Children.NONE;
        for (int i = 10_000; i < 20_000; i++) {
            children = children.with(TreeNode.file("/" + i, "", i)).without("/" + (i - 1_000));
        }
        assertThat(children).hasSize(1_000);
        assertThat(children.height()).isLessThanOrEqualTo(14); // the AVL bound for 1,000 entries
    }
}
