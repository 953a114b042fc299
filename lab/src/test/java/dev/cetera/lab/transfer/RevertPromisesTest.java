package dev.cetera.lab.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.console.LocalMember;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `backup revert` merges two lists of keys, whose order it must judge as the store does.
class RevertPromisesTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void aRevertGivesTheExactKeysFromTheHistoryAndFromASnapshot() throws Exception {
        var member = scope.closing(LocalMember.start(scope.directory(), "--unsafe-no-fsync"));
        var bench = scope.closing(new Workbench(member.endpoint(), scope.directory()));
        Seeds.forEach(10, seed -> {
            var random = new Random(seed * 7919);
            var past = Workbench.generate(random, "/p/", Map.of(), random.nextInt(150));
            bench.set("/p/", past);
            bench.succeed("snapshot save @past.db");
            var source = seed % 2 == 0 ? "--from @past.db" : "--to-revision " + bench.revision();
            bench.set("/p/", Workbench.generate(random, "/p/", past, random.nextInt(80)));

            var plan =
                    bench.succeed("backup revert --prefix /p/ --yes " + source).out();

            assertThat(bench.keys("/p/")).isEqualTo(past);
            assertThat(plan.lines().dropWhile(line -> !line.startsWith("create ")))
                    .noneMatch(line -> line.startsWith("change ") || line.startsWith("delete "));
        });
    }
}
