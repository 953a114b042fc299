package dev.cetera.lab.interop.recipes;

import static dev.cetera.lab.interop.recipes.Contest.assertBlocks;
import static dev.cetera.lab.interop.recipes.Contest.assertEnds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.KeyValue;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The client of 738051a7, which writes its key again after a wait, shares a mutex with the current one. It is compiled
/// from the repository's history.
@Tag("release")
class EarlierClientInteropTest {
    private static final String BUILD = """
            git -C "$1" archive 738051a7 api/src/main/java client/src/main/java | tar --extract
            "$2/bin/javac" -proc:none -d classes -cp "$3" $(find api client -name '*.java' ! -name module-info.java)
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void earlierAndCurrentClientExcludeEachOther() throws Exception {
        var javaHome = System.getProperty("java.home");
        var classPath = System.getProperty("java.class.path");
        var build = new ProcessBuilder(
                        "sh", "-ec", BUILD, "sh", Program.repository().toString(), javaHome, classPath)
                .directory(scope.directory().toFile())
                .redirectErrorStream(true)
                .start();
        var output = build.inputReader().readAllAsString();
        assertThat(build.waitFor()).as(output).isZero();

        var member = scope.closing(Member.create(scope.directory(), "solo")).start(Program.underTest());
        var processes = scope.closing(new Processes(scope.directory()));
        var command = List.of(
                javaHome + "/bin/java",
                "-cp",
                scope.directory().resolve("classes") + ":" + classPath,
                JavaRecipes.class.getName(),
                member.endpoint());
        Seeds.forEach(1, seed -> {
            var earlier =
                    processes.start("earlier", new Program("earlier", command, Map.of()), ProcessBuilder.Redirect.PIPE);
            try (var contest = new Contest(member, new RecipesProcess(earlier), new JavaRecipes(member.endpoint()))) {
                contest.run(101, "lock", "");
                for (int actor = 102; actor <= 103; actor++) {
                    var next = contest.join(actor, "lock", "");
                    assertBlocks(next.result());
                    contest.run(actor - 1, "release", "");
                    assertEnds(next.result());
                    assertThat(contest.client.kv().get(next.key().key()).kvs())
                            .extracting(KeyValue::version)
                            .containsExactly(actor % 2 == 0 ? 2L : 1L);
                }
                contest.run(103, "release", "");
                new LockSchedule(contest, seed).run(List.of("lock"), false);
            }
        });
    }
}
