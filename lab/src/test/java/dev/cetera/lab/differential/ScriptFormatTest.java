package dev.cetera.lab.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.differential.Step.Action;
import dev.cetera.lab.differential.Step.Call;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Mode;
import dev.cetera.lab.differential.Step.Operation;
import dev.cetera.testkit.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("release")
class ScriptFormatTest {
    @Test
    void parsesEachKindOfStep() {
        Script script = ScriptFormat.parse("""
                # A comment.
                cluster 3.5 2 jwt

                start m1=etcd-3.5 m2=cetera
                call m2 root@m1 Put key: "a  b" value: "\\377"
                add-learner m3 via m2
                kill m1
                """);

        var put = PutRequest.newBuilder().setKey(Values.bytes("a  b")).setValue(Values.bytes("\377"));
        List<Step> steps = List.of(
                new Launch(Mode.START, Map.of(1, new Server(Release.V3_5), 2, Server.CETERA)),
                new Call(2, new Caller.User("root", 1), Rpc.named("Put"), put.build()),
                new Operation(Action.ADD_LEARNER, 3, 2),
                new Operation(Action.KILL, 1));
        assertThat(script).isEqualTo(new Script(Release.V3_5, 2, Set.of(Script.Option.JWT), steps));
    }

    @Test
    void generatedScriptsSurviveARoundTrip() {
        for (Release release : Release.ALL) {
            for (long seed : Seeds.range(0, 6)) {
                Script script = HistoryGenerator.generate(release, seed);
                assertThat(ScriptFormat.parse(ScriptFormat.print(script))).isEqualTo(script);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            reboot m1                | unknown step reboot
            kill m9                  | expected m1 to m7, not m9
            promote m2               | expected promote MEMBER via MEMBER
            start m1=etcd-3.9        | release 3.9
            call m1 - Get            | method Get
            call m1 root Put         | expected a caller
            call m1 - Put colour: 1  | colour
            """)
    void parseErrorNamesTheLineAndTheProblem(String line, String problem) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ScriptFormat.parse("cluster 3.5 2\n" + line))
                .withMessageStartingWith("line 2: ")
                .withMessageContaining(problem);
    }
}
