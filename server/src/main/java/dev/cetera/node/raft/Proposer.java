package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.apply.Quota;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.AuthInfo;
import dev.cetera.cluster.Members;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.RefusalLog;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.StageListener;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.ConfChange;
import dev.cetera.v2.V2Outcome;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// Proposes requests to raft and tracks the clients that wait for them. Each request is proposed at most once: if its
/// outcome is unknown, it times out and is not retried.
///
/// Thread-safe.
public final class Proposer {
    private final MemberConfig config;
    private final long memberId;
    private final TimeSource time;
    private final RequestIdGenerator ids;
    private final StateMachine machine;
    private final Consumer<RaftLoop.Input> raft;
    private final Consumer<RaftLoop.Input.Propose> direct;
    private final Consumer<RaftLoop.Input.Propose> throttled;
    private final BooleanSupplier isBehind;
    private final Supplier<Version> usableVersion;
    private final GrowthAdmission growth;
    private final RefusalLog backlogRefusals;
    private final SyncHistory syncs = new SyncHistory();
    private final PendingProposals<Outcome<?>> requests = new PendingProposals<>();
    private final PendingProposals<V2Outcome> v2Requests = new PendingProposals<>(requests);
    private final PendingProposals<ConfChangeResult> changes = new PendingProposals<>();

    /// Creates a proposer.
    ///
    /// @param raft receives the proposals
    /// @param isBehind returns whether this member's backlog is too large, and will not drain soon
    /// @param usableVersion returns the version whose features may be proposed
    public Proposer(
            MemberConfig config,
            long memberId,
            TimeSource time,
            RequestIdGenerator ids,
            StateMachine machine,
            Consumer<RaftLoop.Input> raft,
            BooleanSupplier isBehind,
            Supplier<Version> usableVersion) {
        this.usableVersion = usableVersion;
        this.config = config;
        this.memberId = memberId;
        this.time = time;
        this.ids = ids;
        this.machine = machine;
        this.raft = raft;
        this.direct = raft::accept;
        this.throttled = proposal -> raft.accept(new RaftLoop.Input.Write(proposal));
        this.isBehind = isBehind;
        this.growth = new GrowthAdmission(machine, time);
        this.backlogRefusals = new RefusalLog(
                "writes that wait for a quorum or the disk", "check both, or write less at once", time::nanos);
    }

    /// Returns the number of writes that were refused because too many others were waiting.
    public long backlogRefusals() {
        return backlogRefusals.count();
    }

    public GrowthAdmission growth() {
        return growth;
    }

    /// Returns the history in which the WAL writer records its syncs.
    public SyncHistory syncs() {
        return syncs;
    }

    /// Returns the clients that wait for a v3 request.
    public PendingProposals<Outcome<?>> requests() {
        return requests;
    }

    /// Returns the clients that wait for a v2 request.
    public PendingProposals<V2Outcome> v2Requests() {
        return v2Requests;
    }

    /// Returns the clients that wait for a membership change.
    public PendingProposals<ConfChangeResult> changes() {
        return changes;
    }

    /// Proposes a request as the member itself. Completes when the request is applied locally, is rejected, or
    /// times out.
    public void propose(InternalRaftRequest.Builder request, Callback<Outcome<?>> callback) {
        propose(request, 0, callback);
    }

    /// Proposes a request as the member itself, optionally bound to a term.
    ///
    /// @param inTerm the term that this member must lead when raft receives the request; 0 for any leader
    public void propose(InternalRaftRequest.Builder request, long inTerm, Callback<Outcome<?>> callback) {
        propose(request, new Caller.Member().under(machine.accounts().now()), inTerm, callback);
    }

    /// Proposes a request on behalf of a user.
    public void propose(InternalRaftRequest.Builder request, AuthInfo authInfo, Callback<Outcome<?>> callback) {
        propose(request, authInfo, 0, callback);
    }

    private void propose(
            InternalRaftRequest.Builder request, AuthInfo authInfo, long inTerm, Callback<Outcome<?>> callback) {
        var unsupported = new Capabilities(usableVersion.get()).refuses(request);
        if (unsupported != null) {
            callback.refused(unsupported);
            return;
        }
        long id = ids.next();
        var complete = request.setHeader(RequestHeader.newBuilder()
                        .setID(id)
                        .setUsername(authInfo.user())
                        .setAuthRevision(authInfo.revision()))
                .build();
        if (!machine.quota().admits(complete)) {
            raiseNoSpace(() -> callback.refused(Refusal.NO_SPACE));
            return;
        }
        if (Quota.hidesPuts(complete) && machine.alarms().raised(AlarmType.NOSPACE)) {
            callback.refused(machine.alarms().raised(AlarmType.CORRUPT) ? Refusal.CORRUPT : Refusal.NO_SPACE);
            return;
        }
        // Alarms are exempt, because they stop the writes that keep a member behind.
        if (!complete.hasAlarm() && isBehind.getAsBoolean()) {
            refuse(callback, Refusal.TOO_MANY_REQUESTS);
            return;
        }
        if (complete.getSerializedSize() > Math.min(config.maxRequestBytes(), Wal.MAX_ENTRY_BYTES)) {
            callback.refused(Refusal.REQUEST_TOO_LARGE);
            return;
        }
        long growthBytes = machine.memory().growth(complete);
        var noMemory = growth.reserve(growthBytes);
        if (noMemory != null) {
            callback.refused(noMemory);
            return;
        }
        var route = complete.hasAlarm() ? direct : throttled;
        submit(route, requests, id, complete.toByteArray(), inTerm, growth.releasing(growthBytes, callback));
    }

    /// Proposes a small request that the cluster needs in order to work. No limit or permission applies to it.
    public void proposeInternal(InternalRaftRequest.Builder request, Callback<Outcome<?>> callback) {
        proposeInternal(request, 0, callback);
    }

    /// Proposes an internal request, optionally bound to a term.
    ///
    /// @param inTerm the term that this member must lead when raft receives the request; 0 for any leader
    public void proposeInternal(InternalRaftRequest.Builder request, long inTerm, Callback<Outcome<?>> callback) {
        long id = ids.next();
        request.setHeader(RequestHeader.newBuilder().setID(id));
        Members.addV2Form(request, machine.members().now().version());
        submit(direct, requests, id, request.build().toByteArray(), inTerm, callback);
    }

    private <T> void submit(
            Consumer<RaftLoop.Input.Propose> route,
            PendingProposals<T> pending,
            long id,
            byte[] data,
            long inTerm,
            Callback<T> callback) {
        var stages = StageListener.current();
        var waiter =
                newWaiter(stages == null ? callback : new TimedProposal<>(callback, stages, time, syncs), data.length);
        var refusal = pending.register(id, waiter);
        if (refusal != null) {
            refuse(callback, refusal);
            return;
        }
        route.accept(new RaftLoop.Input.Propose(id, data, inTerm, waiter.deadlineNanos()));
    }

    private <T> PendingProposals.Waiter<T> newWaiter(Callback<T> callback, int bytes) {
        long now = time.nanos();
        return new PendingProposals.Waiter<>(callback, bytes, now, now + config.requestTimeoutNanos());
    }

    /// Proposes a client's v2 write. As in etcd, neither `--max-request-bytes`, the quota nor alarms apply to it.
    public void proposeV2(Request request, Callback<V2Outcome> callback) {
        long id = ids.next();
        var complete = request.toBuilder().setID(id).build();
        if (Feature.V3_MEMBERSHIP_ENTRIES.in(machine.members().now().version())) {
            callback.refused(Refusal.NOT_CAPABLE); // an etcd member would panic on the entry
        } else if (complete.getSerializedSize() > Wal.MAX_ENTRY_BYTES) {
            callback.refused(Refusal.REQUEST_TOO_LARGE);
        } else if (isBehind.getAsBoolean()) {
            refuse(callback, Refusal.TOO_MANY_REQUESTS);
        } else {
            long growthBytes = machine.memory().growth(complete);
            var noMemory = growth.reserve(growthBytes);
            if (noMemory != null) {
                callback.refused(noMemory);
            } else {
                submit(throttled, v2Requests, id, complete.toByteArray(), 0, growth.releasing(growthBytes, callback));
            }
        }
    }

    /// Proposes a v2 request without waiting for its result.
    ///
    /// @return the request ID
    public long legacy(LongFunction<Request> request) {
        long id = ids.next();
        long deadline = time.nanos() + config.requestTimeoutNanos();
        raft.accept(new RaftLoop.Input.Propose(id, request.apply(id).toByteArray(), 0, deadline));
        return id;
    }

    /// Proposes a membership change. Completes when the change is applied locally, is rejected, or times out.
    ///
    /// @param change builds the conf change from its request ID
    public void reconfigure(LongFunction<ConfChange> change, Callback<ConfChangeResult> callback) {
        reconfigure(change, RaftLoop.Input.ProposeConfChange::new, callback);
    }

    /// Proposes the promotion of a learner.
    ///
    /// @param callback fails with `NOT_LEADER` unless this member leads, and with `LEARNER_NOT_READY` if the
    ///     learner lags behind
    public void promote(long learner, Callback<ConfChangeResult> callback) {
        reconfigure(id -> Members.promote(id, learner), RaftLoop.Input.ProposePromotion::new, callback);
    }

    private void reconfigure(
            LongFunction<ConfChange> change,
            BiFunction<ConfChange, Long, RaftLoop.Input> withDeadline,
            Callback<ConfChangeResult> callback) {
        long id = ids.next();
        var proposed = change.apply(id);
        var waiter = newWaiter(callback, proposed.context().length);
        var refusal = changes.register(id, waiter);
        if (refusal != null) {
            callback.refused(refusal);
            return;
        }
        raft.accept(withDeadline.apply(proposed, waiter.deadlineNanos()));
    }

    /// Fails a request that raft did not accept and that will never be applied.
    public void refuse(long requestId, Refusal why) {
        for (var pending : List.of(requests, v2Requests)) {
            var callback = pending.take(requestId);
            if (callback != null) {
                refuse(callback, why);
            }
        }
        changes.refuse(requestId, why);
    }

    private void refuse(Callback<?> callback, Refusal why) {
        if (why == Refusal.TOO_MANY_REQUESTS) {
            backlogRefusals.refused(requests.bytes(), PendingProposals.MAX_WAITING_BYTES);
        }
        callback.refused(why);
    }

    /// Fails the requests whose deadline has passed.
    ///
    /// @param why returns the error for a request, given its start time
    /// @param failed called for each request but, as in etcd's metric, not for membership changes
    public void expire(long nowNanos, LongFunction<Refusal> why, Runnable failed) {
        LongFunction<Refusal> counted = startNanos -> {
            failed.run();
            return why.apply(startNanos);
        };
        requests.expire(nowNanos, counted);
        v2Requests.expire(nowNanos, counted);
        changes.expire(nowNanos, why);
    }

    /// Records that raft appended or forwarded a proposal in `term`.
    public void submitted(long requestId, long term) {
        var _ = requests.submitted(requestId, term)
                || v2Requests.submitted(requestId, term)
                || changes.submitted(requestId, term);
    }

    /// Fails the proposals submitted before `term`; their outcome is unknown.
    ///
    /// @param failed called for each request, but not for membership changes
    public void abandonBefore(long term, Runnable failed) {
        requests.abandonBefore(term, failed);
        v2Requests.abandonBefore(term, failed);
        changes.abandonBefore(term, () -> {});
    }

    public void close() {
        requests.close();
        v2Requests.close();
        changes.close();
    }

    /// Raises the NOSPACE alarm for this member unless it is already active.
    ///
    /// @param then runs once the alarm is active or the proposal has failed
    public void raiseNoSpace(Runnable then) {
        boolean raised = machine.alarms().list().stream()
                .anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE && alarm.getMemberID() == memberId);
        if (raised) {
            then.run();
            return;
        }
        var alarm = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(memberId);
        propose(InternalRaftRequest.newBuilder().setAlarm(alarm), new Callback<>() {
            @Override
            public void done(Outcome<?> outcome) {
                then.run();
            }

            @Override
            public void refused(Refusal why) {
                then.run();
            }
        });
    }
}
