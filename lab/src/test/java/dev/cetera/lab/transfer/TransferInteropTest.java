package dev.cetera.lab.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// `export`, `diff` and `import` against etcd and its snapshots, as a user who may read and write only the prefix.
@Tag("interop")
class TransferInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = {"etcd-3.3", "etcd-3.7", "cetera"},
            daily = {"etcd-3.4", "etcd-3.5", "etcd-3.6"})
    void aUserOfOnePrefixImportsInOneRevisionAndRollsBack(String program) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "member"))
                .start(Program.underTest(program), "--election-timeout=500");
        var bench = scope.closing(new Workbench(member.endpoint(), scope.directory()));
        var before = Workbench.generate(new Random(1), "/p/", Map.of(), 60);
        var wanted = Workbench.generate(new Random(2), "/p/", before, 20);
        bench.set("/p/", wanted);
        bench.succeed("export --prefix /p/ --output @small.json");
        wanted.putAll(Workbench.numbered("/p/n", 1900, "v"));
        bench.set("/p/", wanted);
        bench.succeed("export --prefix /p/ --output @large.json");
        bench.succeed("snapshot save @snapshot.db");
        bench.succeed("export --prefix /p/ --from @snapshot.db --output @past.json");
        assertThat(bench.file("past.json")).hasSameBinaryContentAs(bench.file("large.json"));
        bench.set("/p/", before);
        List.of(
                        "user add root:secret",
                        "user grant-role root root",
                        "role add app",
                        "role grant-permission app readwrite /p/ --prefix",
                        "user add app:secret",
                        "user grant-role app app",
                        "role add viewer",
                        "role grant-permission viewer read /p/ --prefix",
                        "user add viewer:secret",
                        "user grant-role viewer viewer",
                        "export --prefix /p/ --output @before.json",
                        "auth enable")
                .forEach(bench::succeed);
        var user = " --user=app:secret";

        for (var name : List.of("small.json", "large.json")) {
            assertThat(bench.run("diff @" + name + user).code()).isEqualTo(10);
            bench.refuse("import @" + name + " --prefix /p/ --yes --user=viewer:secret", 1, "permission denied");
            var imported = bench.succeed("import @" + name + " --prefix /p/ --prune --yes" + user);
            var revisions = imported.out()
                    .lines()
                    .filter(line -> line.startsWith("Import"))
                    .map(line -> Long.parseLong(line.replaceAll(".* at revision (\\d+).*", "$1")))
                    .toList();
            assertThat(revisions.getLast()).isEqualTo(revisions.getFirst() + 1);
            assertThat(imported.out()).contains("--user=app").doesNotContain("secret");
            bench.succeed("export --prefix /p/ --output @now.json" + user);
            assertThat(bench.file("now.json")).hasSameBinaryContentAs(bench.file(name));
            assertThat(bench.rollBack(imported, user).code()).isZero();
            bench.succeed("diff @before.json" + user);
        }
        bench.refuse("export --prefix /" + user, 1, "permission denied");
        bench.refuse("import @small.json --prefix /q/ --move --yes" + user, 1, "permission denied");
    }
}
