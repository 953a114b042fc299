package dev.cetera.lab.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Tier;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs one short history for each release. `-Dcetera.server=PROGRAM` tests another build.
@Tag("interop")
class DifferentialInteropTest {
    /// @param pattern matches the part of the script for which the seed was chosen. If a change of the generator
    ///     breaks it, look for another seed with `bin/lab differential --print`.
    record History(String release, long seed, String purpose, String pattern) {
        @Override
        public String toString() {
            return release + ", seed " + seed + ": " + purpose;
        }
    }

    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<History> histories() {
        var all = List.of(
                new History(
                        "3.3",
                        0,
                        "takeovers in both directions after a kill",
                        "m3=cetera.*kill m3.*start m3=etcd.*kill m1.*start m1=cetera"),
                new History("3.4", 22, "a forced new cluster on Go's files", "force-new-cluster m2=cetera"),
                new History(
                        "3.5",
                        91,
                        "a late initial member applies entries of the provisional version",
                        "cluster 3.5 3.*start m1=etcd-3.5 m2=etcd-3.5\n.*GrantPermission.*start m3=cetera"),
                new History(
                        "3.6",
                        93,
                        "simple tokens at members of the other kind",
                        "m1=cetera m2=etcd.*user: \"root\" role: \"root\".*AuthEnable.*call m1 \\w+@m2"),
                new History(
                        "3.7",
                        7,
                        "a takeover at the provisional version",
                        "cluster 3.7 3.*start m1=etcd-3.7 m2=etcd-3.7\n.*kill m1.*start m1=cetera"));
        return Tier.runsAllVariants() ? all : List.of(all.getLast());
    }

    @ParameterizedTest
    @MethodSource("histories")
    @Tag("variants")
    void theMixedClusterBehavesAsTheAllGoCluster(History history) throws Exception {
        Script script = HistoryGenerator.generate(Release.parse(history.release()), history.seed());
        assertThat(ScriptFormat.print(script)).containsPattern("(?s)" + history.pattern());
        assertPasses(script);
    }

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.5", "3.6"})
    void rareCallsGetTheResponsesOfEtcd(String release) throws Exception {
        String text = Files.readString(Path.of("src/test/resources/dev/cetera/lab/differential/rare-calls.txt"));
        assertPasses(ScriptFormat.parse(text.replace("RELEASE", release)));
    }

    @Test
    @Tag("release")
    void watchFromRevisionBelowMinusOneIsCompactedInRelease33() throws Exception {
        assertPasses(ScriptFormat.parse("""
                cluster 3.3 2
                start m1=etcd-3.3 m2=cetera
                call m1 - Put key: "a"
                call m2 - Watch create_request { key: "a" start_revision: -2 }
                """));
    }

    @Test
    @Tag("release")
    void lateJoinerDoesNotReplayGoMembersProvisionalEntries() throws Exception {
        assertPasses(ScriptFormat.parse("""
                cluster 3.7 3
                start m1=etcd-3.7 m2=etcd-3.7
                call m1 - RoleAdd name: "app"
                call m1 - RoleGrantPermission name: "app" perm { key: "b" range_end: "a" }
                start m3=cetera
                force-new-cluster m2=cetera
                add-learner m4 via m2
                start m4=cetera
                promote m4 via m2
                """));
    }

    private void assertPasses(Script script) throws IOException {

        var output = new StringWriter();
        var runner = new Runner(Program.underTest(), scope.directory(), Duration.ZERO, new PrintWriter(output));
        Runner.Verdict verdict = runner.run("history", script);

        assertThat(verdict).as("%s", output).isEqualTo(Runner.Verdict.PASSED);
    }
}
