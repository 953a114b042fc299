package dev.cetera.lab.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.differential.Step.Call;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class KnownDifferenceTest {
    private static final Pattern MARKED_ROW = Pattern.compile("(?m)^\\| (.+?) \u2020 \\|");

    @Test
    void theMarkedRowsOfTheDocumentationAreTheList() throws IOException {
        String page = Files.readString(Path.of("../docs/differences.md"));

        assertThat(MARKED_ROW.matcher(page).results().map(row -> row.group(1)))
                .containsExactlyInAnyOrderElementsOf(Arrays.stream(KnownDifference.values())
                        .map(KnownDifference::documentedCase)
                        .toList());
    }

    @Test
    void aRequestThatCrashesEtcdEntersOnlyAtCetera() {
        assertThat(plan("3.3", "call m1 - RoleAdd").skippedFor()).isEqualTo(KnownDifference.EMPTY_ROLE_NAME);

        Plan atCetera = plan("3.3", "call m2 - RoleAdd");
        assertThat(atCetera.skippedFor()).isNull();
        assertThat(atCetera.explainRefusal(error("etcdserver: role name is empty")))
                .isEqualTo(KnownDifference.EMPTY_ROLE_NAME);
        assertThat(atCetera.explainRefusal(error("etcdserver: another reason"))).isNull();
    }

    @Test
    void aDifferenceEndsWithTheReleaseThatFixesIt() {
        for (String call : new String[] {"call m1 - RoleAdd", "call m2 - RoleAdd"}) {
            Plan plan = plan("3.4", call);
            assertThat(plan.skippedFor()).isNull();
            assertThat(plan.refusals()).isEmpty();
        }
    }

    private static Outcome error(String text) {
        return Outcome.of(Status.INVALID_ARGUMENT.withDescription(text));
    }

    private static Plan plan(String release, String call) {
        Script script =
                ScriptFormat.parse("cluster " + release + " 2\nstart m1=etcd-" + release + " m2=cetera\n" + call);
        var topology = new Topology(script.release(), script.founders());
        topology.apply(script.steps().getFirst());
        return Plan.of(
                new Situation((Call) script.steps().getLast(), topology, Facts.INITIAL, script.options(), _ -> true));
    }
}
