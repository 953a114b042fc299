package dev.cetera.node.lease;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.raft.Status;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/// Forwards client requests that only the leader can serve, and retries them until it responds or they time out.
/// Requests wait while no leader is known. When leadership changes, a pending request also goes to the new leader and
/// the first response wins; otherwise a stalled member would hold it until its deadline.
///
/// Guarded by its own lock; callbacks and peer requests run outside it.
public final class LeaderForwarder {
    /// The maximum number of pending requests. Further ones are rejected.
    private static final int MAX_PENDING = 65_536;

    private final long memberId;
    private final BooleanSupplier canServeLocally;
    private final Supplier<Status> status;
    private final Supplier<Membership> members;

    // Guarded by this
    private final Set<PendingRequest<?>> pending = new LinkedHashSet<>();
    private boolean stopping;

    /// One request to forward.
    ///
    /// @param <T> the response type
    /// @param remoteCall sends the request to another member
    /// @param localHandler takes over the request if this member can serve it
    /// @param deadlineNanos the deadline in [dev.cetera.loop.TimeSource#nanos] time
    public record Request<T>(
            Function<Member, CompletableFuture<T>> remoteCall,
            Runnable localHandler,
            Callback<T> callback,
            long deadlineNanos) {}

    private static final class PendingRequest<T> {
        final Request<T> request;
        /// The member whose response is outstanding, or 0 for none. Guarded by the lock of [LeaderForwarder].
        long targetMember;

        PendingRequest(Request<T> request) {
            this.request = request;
        }
    }

    /// Creates a forwarder.
    ///
    /// @param canServeLocally returns whether this member, as the leader, is ready to serve requests
    public LeaderForwarder(
            long memberId, BooleanSupplier canServeLocally, Supplier<Status> status, Supplier<Membership> members) {
        this.memberId = memberId;
        this.canServeLocally = canServeLocally;
        this.status = status;
        this.members = members;
    }

    /// Returns this member's current term. Raft publishes a term before it sends any message of it.
    ForwarderTerm term() {
        return new ForwarderTerm(memberId, status.get().term());
    }

    public <T> void forward(Request<T> request) {
        var pendingRequest = new PendingRequest<>(request);
        Refusal refusal;
        synchronized (this) {
            refusal = stopping ? Refusal.STOPPED : pending.size() >= MAX_PENDING ? Refusal.TOO_MANY_REQUESTS : null;
            if (refusal == null) {
                pending.add(pendingRequest);
            }
        }
        if (refusal != null) {
            request.callback().onError(refusal);
        } else {
            dispatch(pendingRequest);
        }
    }

    private <T> void dispatch(PendingRequest<T> pendingRequest) {
        long leader = status.get().leader();
        if (leader == memberId) {
            if (canServeLocally.getAsBoolean() && removePending(pendingRequest)) {
                pendingRequest.request.localHandler().run();
            }
            return;
        }
        var member = leader == 0 ? null : members.get().member(leader);
        if (member == null || !markSent(pendingRequest, leader)) {
            return;
        }
        var _ = pendingRequest.request.remoteCall().apply(member).whenComplete((value, failure) -> {
            if (failure != null) {
                scheduleRetry(pendingRequest, leader);
            } else if (removePending(pendingRequest)) {
                pendingRequest.request.callback().onSuccess(value);
            }
        });
    }

    private synchronized boolean markSent(PendingRequest<?> pendingRequest, long leader) {
        if (pendingRequest.targetMember == leader || !pending.contains(pendingRequest)) {
            return false;
        }
        pendingRequest.targetMember = leader;
        return true;
    }

    /// Marks a failed request for a retry on the next tick. An immediate retry would spin against a failing peer.
    private synchronized void scheduleRetry(PendingRequest<?> pendingRequest, long leader) {
        if (pendingRequest.targetMember == leader) {
            pendingRequest.targetMember = 0;
        }
    }

    private synchronized boolean removePending(PendingRequest<?> pendingRequest) {
        return pending.remove(pendingRequest);
    }

    /// Retries the requests that found no leader, failed, or were sent to a former leader. Called on every tick.
    public void tick() {
        notSentTo(status.get().leader()).forEach(this::dispatch);
    }

    private synchronized List<PendingRequest<?>> notSentTo(long leader) {
        var waiting = new ArrayList<PendingRequest<?>>();
        for (var pendingRequest : pending) {
            if (pendingRequest.targetMember != leader) {
                waiting.add(pendingRequest);
            }
        }
        return waiting;
    }

    /// Fails the requests whose deadline has passed.
    public void expire(long nowNanos) {
        var expired = new ArrayList<PendingRequest<?>>();
        synchronized (this) {
            pending.removeIf(pendingRequest ->
                    nowNanos - pendingRequest.request.deadlineNanos() >= 0 && expired.add(pendingRequest));
        }
        var refusal = status.get().leader() == 0 ? Refusal.NO_LEADER : Refusal.TIMED_OUT;
        expired.forEach(pendingRequest -> pendingRequest.request.callback().onError(refusal));
    }

    /// Fails all pending and future requests with `STOPPED`.
    public void close() {
        List<PendingRequest<?>> remaining;
        synchronized (this) {
            stopping = true;
            remaining = List.copyOf(pending);
            pending.clear();
        }
        remaining.forEach(pendingRequest -> pendingRequest.request.callback().onError(Refusal.STOPPED));
    }
}
