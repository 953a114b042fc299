package dev.cetera.client.transport;

import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.RetryPolicy;
import io.grpc.Context;
import io.grpc.Status;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends the requests of the recipes to the leader, which saves each of them two hops between members.
///
/// Only a request that its sender repeats may go there. The leader's crash leaves the outcome of its requests unknown,
/// whereas a follower proposes a lost write again. The members are asked who leads only while such requests are
/// frequent, and a wrong hint costs only time. Thread-safe.
public final class LeaderHint {
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int MIN_USES_PER_INTERVAL = 10;
    private static final ThreadLocal<Boolean> IS_REPEATABLE = ThreadLocal.withInitial(() -> false);

    private final Transport transport;
    private volatile @Nullable Endpoint leader;

    /// Whether a member has refused the question. Some releases of etcd reserve it for root.
    private volatile boolean isRefused;

    private long intervalStartNanos = System.nanoTime();
    private int uses;

    LeaderHint(Transport transport) {
        this.transport = transport;
    }

    /// Runs code that starts one call, which is safe to repeat and so may go to the leader.
    public static <T> T repeatable(Supplier<T> calls) {
        boolean previous = IS_REPEATABLE.get();
        IS_REPEATABLE.set(true);
        try {
            return calls.get();
        } finally {
            IS_REPEATABLE.set(previous);
        }
    }

    /// Returns whether the call that this thread starts is [#repeatable]. It holds for one call, because an
    /// observer may start others on this thread.
    static boolean takeRepeatable() {
        boolean isRepeatable = IS_REPEATABLE.get();
        if (isRepeatable) {
            IS_REPEATABLE.set(false);
        }
        return isRepeatable;
    }

    /// Returns the leader's endpoint, or null if that is unknown or unusable.
    @Nullable
    Endpoint pick() {
        var endpoints = transport.balancer().endpoints();
        if (endpoints.size() < 2 || isRefused) {
            return null;
        }
        if (isTimeToAsk()) {
            Context.ROOT.run(() -> endpoints.stream().filter(Endpoint::isReady).forEach(this::ask));
        }
        var hint = leader;
        return hint != null && hint.isReady() && hint.member().isServing() && endpoints.contains(hint) ? hint : null;
    }

    private synchronized boolean isTimeToAsk() {
        uses++;
        long now = System.nanoTime();
        long intervals = (now - intervalStartNanos) / INTERVAL.toNanos();
        if (intervals == 0) {
            return false;
        }
        boolean isFrequent = uses >= MIN_USES_PER_INTERVAL * intervals;
        intervalStartNanos = now;
        uses = 0;
        if (!isFrequent) {
            leader = null;
        }
        return isFrequent;
    }

    private void ask(Endpoint endpoint) {
        var unused = transport
                .call(
                        MaintenanceGrpc.getStatusMethod(),
                        StatusRequest.getDefaultInstance(),
                        RetryPolicy.IF_NOT_SENT,
                        CallSettings.DEFAULTS
                                .withTimeout(INTERVAL)
                                .withEndpoint(endpoint.address().text()),
                        LeaderHint::isFromLeader,
                        failure -> {
                            var code = failure.status().getCode();
                            if (code == Status.Code.PERMISSION_DENIED
                                    || code == Status.Code.UNIMPLEMENTED
                                    || failure.text().endsWith("permission denied")) {
                                isRefused = true;
                            }
                            return failure.status().asRuntimeException();
                        })
                .whenComplete((leads, failure) -> {
                    if (failure == null && leads) {
                        leader = endpoint;
                    } else if (endpoint.equals(leader)) {
                        leader = null;
                    }
                });
    }

    private static boolean isFromLeader(StatusResponse status) {
        return status.getLeader() != 0
                && status.getLeader() == status.getHeader().getMemberId();
    }
}
