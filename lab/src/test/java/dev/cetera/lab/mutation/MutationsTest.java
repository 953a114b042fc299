package dev.cetera.lab.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.cetera.lab.DedicatedPool;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;

@Order(6)
class MutationsTest {
    @BeforeAll
    static void disableLogging() {
        Logger.getLogger("").setLevel(Level.OFF);
    }

    @Test
    void everyMutationFitsTheSource() {
        for (var mutation : Mutations.all()) {
            assertThat(Mutant.applyEdits(mutation.edits())).as(mutation.name()).isNotEmpty();
        }
    }

    @Test
    void everyMutationHasAUniqueNameAndADescription() {
        assertThat(Mutations.all()).extracting(Mutation::name).doesNotHaveDuplicates();
        assertThat(Mutations.all()).extracting(Mutation::description).doesNotContain("");
    }

    @Test
    void everyDiffsFileIsLoaded() throws IOException {
        var names = Mutations.all().stream().map(Mutation::name).toList();
        try (var files = Files.list(Path.of("src/main/resources/dev/cetera/lab/mutation"))) {
            var areas = files.map(file -> file.getFileName().toString().replace(".diffs", ""))
                    .toList();
            assertThat(areas).contains(Mutations.HISTORIC);
            for (var area : areas) {
                assertThat(names)
                        .containsAll(Mutations.inArea(area).stream()
                                .map(Mutation::name)
                                .toList());
            }
        }
    }

    @Test
    @Tag("long")
    void unmutatedCodeCausesNoViolation() throws InterruptedException {
        assertThat(Trial.baseline(1, 20).failureMessage()).isNull();
        assertThat(Trial.baseline(3, 3).failureMessage()).isNull();
    }

    @Test
    @Tag("long")
    void everyMutationCompiles() {
        var failures = DedicatedPool.call(() -> Mutations.all().parallelStream()
                .flatMap(mutation -> Stream.ofNullable(catchThrowable(() -> Mutant.of(mutation.edits())))
                        .map(failure -> mutation.name() + ": " + failure.getMessage()))
                .toList());
        assertThat(failures).isEmpty();
    }

    /// The whole list takes longer: `bin/lab mutations`.
    @TestFactory
    @Tag("long")
    Stream<DynamicTest> historicEtcdBugsAreDetected() {
        return Mutations.inArea(Mutations.HISTORIC).stream()
                .map(mutation -> dynamicTest(mutation.name(), () -> {
                    var result = Trial.of(mutation, mutation.maxSeeds());
                    assertThat(result.isDetected())
                            .as(
                                    "%s in %s seeds; other violation: %s",
                                    mutation, mutation.maxSeeds(), result.failureMessage())
                            .isTrue();
                }));
    }

    @Test
    @Timeout(60)
    void mutationThatThrowsAnErrorIsDetected() throws InterruptedException {
        var edit = new Mutation.Edit(
                "lab/src/main/java/dev/cetera/lab/sim/Simulation.java",
                "    private static final int MAX_IN_FLIGHT = 8;\n",
                "    private static final int MAX_IN_FLIGHT = Integer.parseInt(\"many\");\n");
        var mutation = new Mutation("", "", "", 1, 1, Pattern.compile("InInitializerError"), List.of(edit));
        assertThat(Trial.of(mutation, 1).isDetected()).isTrue();
    }

    @Test
    @Tag("long")
    void mutantIsGarbageCollectedAfterUse() {
        var mutantRef = new WeakReference<>(Mutant.of(List.of()));
        var mutant = mutantRef.get();
        if (mutant != null) {
            mutant.simulate(0, 1);
            mutant.simulate(0, 3);
        }
        mutant = null;
        for (int i = 0; i < 10 && mutantRef.get() != null; i++) {
            System.gc();
        }
        assertThat(mutantRef.get()).isNull();
    }

    @Test
    void aMutationThatTheSourceDoesNotContainOnceIsAnError() {
        var edit = new Mutation.Edit("A.java", "a();\n", "b();\n");
        assertThat(edit.applyTo("x();\na();\n")).isEqualTo("x();\nb();\n");
        assertThatThrownBy(() -> edit.applyTo("x();\n"))
                .isInstanceOf(MutationException.class)
                .hasMessageContaining("A.java does not contain:\na();");
        assertThatThrownBy(() -> edit.applyTo("a();\na();\n"))
                .isInstanceOf(MutationException.class)
                .hasMessageContaining("A.java contains more than once:\na();");
    }

    @Test
    void aMutationThatCanNotBeCompiledIsAnError() {
        var edit = new Mutation.Edit(
                "raft/src/main/java/dev/cetera/raft/Quorum.java", "        return voters / 2 + 1;\n", "return 1\n");
        assertThatThrownBy(() -> Mutant.of(List.of(edit)))
                .isInstanceOf(MutationException.class)
                .hasMessageContaining("Quorum.java")
                .hasMessageContaining("';' expected");
    }

    @Test
    void diffWithSeveralHunksAndFilesIsParsed() {
        var mutations = Mutations.parse("x", """
                # two-places
                What goes wrong,
                and why.
                members 3, seeds 40, noticed by: this|that
                --- a/A.java
                 stays
                -goes
                +comes
                @@
                -other
                +
                --- b/B.java
                -here
                +there
                """);
        assertThat(mutations).hasSize(1);
        var mutation = mutations.getFirst();
        assertThat(mutation.name()).isEqualTo("two-places");
        assertThat(mutation.area()).isEqualTo("x");
        assertThat(mutation.description()).isEqualTo("What goes wrong, and why.");
        assertThat(mutation.members()).isEqualTo(3);
        assertThat(mutation.maxSeeds()).isEqualTo(40);
        assertThat(mutation.expectedFailure().matcher("so that is it").find()).isTrue();
        assertThat(mutation.edits())
                .containsExactly(
                        new Mutation.Edit("a/A.java", "stays\ngoes\n", "stays\ncomes\n"),
                        new Mutation.Edit("a/A.java", "other\n", "\n"),
                        new Mutation.Edit("b/B.java", "here\n", "there\n"));
    }

    @Test
    void malformedDiffErrorNamesTheLocation() {
        assertThatThrownBy(() -> Mutations.parse("x", "# a\n\nstory\nmembers 3, seeds 1, noticed by: x\n--- F\n?\n"))
                .isInstanceOf(MutationException.class)
                .hasMessage("x.diffs, line 6: a line of a diff begins with '-', '+' or ' '");
        assertThatThrownBy(() -> Mutations.parse("x", "# a\nstory\n"))
                .isInstanceOf(MutationException.class)
                .hasMessageContaining("a needs a line 'members M, seeds N, noticed by: X' and a diff");
    }
}
