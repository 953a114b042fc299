package dev.cetera.lab.differential;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class ShrinkerTest {
    private static final Script LONG_SCRIPT = ScriptFormat.parse("""
            cluster 3.5 3 jwt small-quota
            start m1=etcd-3.5 m2=etcd-3.5 m3=cetera
            call m1 - Put key: "a"
            lead m3
            call m3 - Txn success { request_put { key: "b" } } success { request_txn { success { request_put { key: "c" } } success { request_put { key: "cause" } } } }
            call m2 - Range key: "a"
            stop m2
            call m1 - UserAdd name: "u"
            start m2=cetera
            call m2 - Range key: "b"
            call m2 - Range key: "effect"
            """);

    private static boolean fails(Script script) {
        String text = ScriptFormat.print(script);
        return text.matches("(?s).*small-quota.*cause.*m2=cetera.*effect.*");
    }

    @Test
    void keepsOnlyTheStepsNeededToReproduceTheFailure() {
        Script shrunk = Shrinker.shrink(LONG_SCRIPT, ShrinkerTest::fails, () -> false);

        // The first start and the stop stay, because the other steps are impossible without them.
        assertThat(ScriptFormat.print(shrunk)).isEqualTo("""
                cluster 3.5 3 small-quota
                start m1=etcd-3.5 m2=etcd-3.5 m3=cetera
                call m3 - Txn success { request_txn { success { request_put { key: "cause" } } } }
                stop m2
                start m2=cetera
                call m2 - Range key: "effect"
                """);
    }

    @Test
    void returnsAFailingScriptWhenTimeRunsOut() {
        var trials = new AtomicInteger();
        Script shrunk = Shrinker.shrink(
                LONG_SCRIPT, script -> trials.incrementAndGet() > 0 && fails(script), () -> trials.get() >= 3);

        assertThat(trials).hasValue(3);
        assertThat(fails(shrunk)).isTrue();
        assertThat(shrunk.steps()).hasSizeLessThan(LONG_SCRIPT.steps().size());
    }
}
