package dev.cetera.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The metric families about learners. Thread-safe.
public final class LearnerMetrics {
    public final Gauge isLearner;
    public final Counter promotions;

    private final Registry registry;
    private final Map<String, Counter> failures = new ConcurrentHashMap<>();

    LearnerMetrics(Registry registry) {
        this.registry = registry;
        isLearner = registry.gauge("etcd_server_is_learner", "Whether this member is a learner: 1, else 0.");
        promotions = registry.counter(
                "etcd_server_learner_promote_successes", "Learners promoted while this member was the leader.");
    }

    /// Counts a failed promotion.
    ///
    /// @param reason one of a fixed set of error texts
    public void promotionFailed(String reason) {
        failures.computeIfAbsent(
                        reason,
                        _ -> registry.counter(
                                "etcd_server_learner_promote_failures",
                                "Promotions that failed while this member was the leader.",
                                "Reason",
                                reason))
                .increment();
    }
}
