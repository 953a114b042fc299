package dev.cetera.lab.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Checks the diffs without compiling them.
class MutationsTest {
    @Test
    void everyMutationFitsTheSource() throws IOException {
        for (var mutation : Mutations.all()) {
            assertThat(Mutant.applyEdits(mutation.edits())).as(mutation.name()).isNotEmpty();
        }
    }

    @Test
    void everyMutationHasAUniqueNameAndADescription() throws IOException {
        assertThat(Mutations.all()).extracting(Mutation::name).doesNotHaveDuplicates();
        assertThat(Mutations.all()).extracting(Mutation::description).doesNotContain("");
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
