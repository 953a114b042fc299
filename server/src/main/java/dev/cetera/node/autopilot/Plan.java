package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.cluster.Member;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The result of [Planner]. Immutable.
///
/// @param step the one step to take now, or null
/// @param waitReasons what prevents other steps, each as a sentence that begins with "waiting"
/// @param responses the response to each candidate, by its ID
record Plan(@Nullable Step step, List<String> waitReasons, Map<Long, JoinResponse> responses) {
    static final Plan NONE = new Plan(null, List.of(), Map.of());

    Plan {
        waitReasons = List.copyOf(waitReasons);
        responses = Map.copyOf(responses);
    }

    /// A change to the cluster.
    sealed interface Step {
        /// Returns the action and its reason, as a phrase that follows "autopilot is".
        String description();
    }

    record Remove(long member, String description) implements Step {}

    record Add(Member member, String description) implements Step {}

    record Promote(long learner, String description) implements Step {}

    record Disarm(AlarmMember alarm, String description) implements Step {}

    /// Ends the observing member, so that it is replaced. It is the only step that needs no coordinator.
    record StopForRepair(String description) implements Step {}
}
