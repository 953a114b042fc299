package dev.cetera.http.ops;

import dev.cetera.api.Refusal;
import dev.cetera.node.Assessment;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The reads behind etcd's HTTP probes. In etcd they wait for the disk. Here a read may be served from memory while
/// the disk hangs, so they also consult the member's [Assessment]. Stateless.
final class ProbeReads {
    private ProbeReads() {}

    /// Reports null if the member is alive, and otherwise the error.
    static void serializable(Node node, Consumer<@Nullable String> onResult) {
        node.health().probeLiveness(isAlive -> onResult.accept(isAlive ? null : describe(node, Refusal.TIMED_OUT)));
    }

    /// Reports null if the member passes `check` and completes a linearizable read, and otherwise the error.
    static void linearizable(Node node, Predicate<Assessment.Probes> check, Consumer<@Nullable String> onResult) {
        var read = new Callback<Long>() {
            @Override
            public void onSuccess(Long revision) {
                // The read may have waited for seconds.
                boolean passes = check.test(node.health().current().probes());
                onResult.accept(passes ? null : describe(node, Refusal.TIMED_OUT));
            }

            @Override
            public void onError(Refusal error) {
                onResult.accept(describe(node, error));
            }
        };
        node.health().probe(check, passes -> {
            if (passes) {
                node.linearize(read);
            } else {
                read.onError(Refusal.TIMED_OUT);
            }
        });
    }

    private static String describe(Node node, Refusal error) {
        var faults = node.health().current().faults();
        var cause = node.diskError();
        if (cause == null && !faults.isEmpty()) {
            cause = "the member is " + String.join(", and ", faults);
        }
        return error.text() + (cause == null ? "" : " (" + cause + ")");
    }
}
