package dev.cetera.client.transport;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Leaves a member without a leader if the only endpoint is a load balancer. A Cetera member asks for that itself, but
/// etcd keeps the connection. The client dials again, and moves if a linearizable read succeeds on the new connection
/// while the old one still has no leader. Thread-safe.
final class Redialer {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Endpoint endpoint;
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private volatile BooleanSupplier isEnabled = () -> false;

    Redialer(Endpoint endpoint) {
        this.endpoint = endpoint;
    }

    void enableWhile(BooleanSupplier condition) {
        isEnabled = condition;
    }

    /// Called when a call has failed or the connection is silent. At most one check runs in each interval.
    void check() {
        if (endpoint.isReady() && isEnabled.getAsBoolean() && isChecking.compareAndSet(false, true)) {
            probe(this::dial, this::pause);
        }
    }

    private void probe(Runnable ifLeaderless, Runnable otherwise) {
        LeaderMonitor.callRequiringLeader(
                endpoint::newCall,
                Endpoint.HEALTH_CHECK,
                new byte[0],
                status -> (Refusal.NO_LEADER.text().equals(status.getDescription()) ? ifLeaderless : otherwise).run());
    }

    private void dial() {
        var candidate = endpoint.dialAgain();
        if (candidate == null) {
            return;
        }
        Runnable giveUp = () -> {
            candidate.shutdownNow();
            pause();
        };
        LeaderMonitor.callRequiringLeader(
                candidate::newCall, KVGrpc.getRangeMethod(), LeaderMonitor.QUORUM_READ, status -> {
                    if (LeaderMonitor.provesQuorum(status)) {
                        probe(
                                () -> {
                                    endpoint.adopt(candidate);
                                    pause();
                                },
                                giveUp);
                    } else {
                        giveUp.run();
                    }
                });
    }

    private void pause() {
        endpoint.schedule(() -> isChecking.set(false), INTERVAL_NANOS);
    }
}
