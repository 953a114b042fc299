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
    void markedRowsInTheDocsMatchTheKnownDifferences() throws IOException {
        String major = Files.readString(Path.of("../docs/differences.md"));
        String minor = Files.readString(Path.of("src/main/java/dev/cetera/lab/differential/minor-differences.md"));

        assertThat(MARKED_ROW.matcher(major + minor).results().map(row -> row.group(1)))
                .containsExactlyInAnyOrderElementsOf(Arrays.stream(KnownDifference.values())
                        .map(KnownDifference::documentedCase)
                        .toList());
    }

    @Test
    void requestThatCrashesEtcdIsSentOnlyToCetera() {
        assertThat(plan("3.3", "call m1 - RoleAdd").skipReason()).isEqualTo(KnownDifference.EMPTY_ROLE_NAME);

        Plan ceteraPlan = plan("3.3", "call m2 - RoleAdd");
        assertThat(ceteraPlan.skipReason()).isNull();
        assertThat(ceteraPlan.explainRejection(error("etcdserver: role name is empty")))
                .isEqualTo(KnownDifference.EMPTY_ROLE_NAME);
        assertThat(ceteraPlan.explainRejection(error("etcdserver: another reason")))
                .isNull();
    }

    @Test
    void knownDifferenceDoesNotApplyFromTheReleaseThatFixesIt() {
        for (String call : new String[] {"call m1 - RoleAdd", "call m2 - RoleAdd"}) {
            Plan plan = plan("3.4", call);
            assertThat(plan.skipReason()).isNull();
            assertThat(plan.allowedErrors()).isEmpty();
        }
    }

    private static Outcome error(String text) {
        return Outcome.of(Status.INVALID_ARGUMENT.withDescription(text));
    }

    private static Plan plan(String release, String call) {
        Script script =
                ScriptFormat.parse("cluster " + release + " 2\nstart m1=etcd-" + release + " m2=cetera\n" + call);
        var topology = new Topology(script.release(), script.initialMembers());
        topology.apply(script.steps().getFirst());
        return Plan.of(new Situation(
                (Call) script.steps().getLast(), topology, TrackedState.INITIAL, script.options(), _ -> true));
    }
}
