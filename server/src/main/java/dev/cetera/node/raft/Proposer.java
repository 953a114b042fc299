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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Proposes requests to raft and tracks the clients that wait for them. A request is proposed again only with
/// proof that it was not committed. If its outcome is unknown, it times out.
///
/// Thread-safe.
public final class Proposer {
    private final MemberConfig config;
    private final long memberId;
    private final TimeSource time;
    private final RequestIdGenerator requestIds;
    private final StateMachine machine;
    private final Consumer<RaftLoop.Input> raft;
    private final Consumer<RaftLoop.Input.Propose> directQueue;
    private final Consumer<RaftLoop.Input.Propose> throttledQueue;
    private final BooleanSupplier isBehind;
    private final BooleanSupplier isOutOfDiskSpace;
    private final Supplier<Version> usableVersion;
    private final GrowthAdmission growth;
    private final RefusalLog backlogRefusals;
    private final SyncHistory syncs = new SyncHistory();
    private final PendingProposals<Outcome<?>> requests = new PendingProposals<>();
    private final PendingProposals<V2Outcome> v2Requests = new PendingProposals<>(requests);
    private final PendingProposals<ConfChangeResult> confChanges = new PendingProposals<>();

    /// Creates a proposer.
    ///
    /// @param raft receives the proposals
    /// @param isBehind returns whether this member's backlog is too large, and will not drain soon
    /// @param isOutOfDiskSpace returns whether a full disk is the reason for that
    /// @param usableVersion returns the version whose features may be proposed
    public Proposer(
            MemberConfig config,
            long memberId,
            TimeSource time,
            RequestIdGenerator requestIds,
            StateMachine machine,
            Consumer<RaftLoop.Input> raft,
            BooleanSupplier isBehind,
            BooleanSupplier isOutOfDiskSpace,
            Supplier<Version> usableVersion) {
        this.usableVersion = usableVersion;
        this.config = config;
        this.memberId = memberId;
        this.time = time;
        this.requestIds = requestIds;
        this.machine = machine;
        this.raft = raft;
        this.directQueue = raft::accept;
        this.throttledQueue = proposal -> raft.accept(new RaftLoop.Input.ThrottledWrite(proposal));
        this.isBehind = isBehind;
        this.isOutOfDiskSpace = isOutOfDiskSpace;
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
    public PendingProposals<ConfChangeResult> confChanges() {
        return confChanges;
    }

    /// Proposes a request as the member itself. Completes when the request is applied locally, is rejected, or
    /// times out.
    public void propose(InternalRaftRequest.Builder request, Callback<Outcome<?>> callback) {
        propose(request, 0, callback);
    }

    /// Proposes a request as the member itself, optionally bound to a term.
    ///
    /// @param requiredTerm the term that this member must lead when raft receives the request; 0 for any leader
    public void propose(InternalRaftRequest.Builder request, long requiredTerm, Callback<Outcome<?>> callback) {
        propose(request, new Caller.Member().toAuthInfo(machine.authStore().current()), requiredTerm, null, callback);
    }

    /// Proposes a request on behalf of a user.
    public void propose(InternalRaftRequest.Builder request, AuthInfo authInfo, Callback<Outcome<?>> callback) {
        propose(request, authInfo, 0, null, callback);
    }

    /// Proposes a user's request, and proposes it again if a change of leader loses it before its call is cancelled.
    public void proposeRepeatable(
            InternalRaftRequest.Builder request,
            AuthInfo authInfo,
            BooleanSupplier isCancelled,
            Callback<Outcome<?>> callback) {
        propose(request, authInfo, 0, isCancelled, callback);
    }

    private void propose(
            InternalRaftRequest.Builder request,
            AuthInfo authInfo,
            long requiredTerm,
            @Nullable BooleanSupplier isCancelled,
            Callback<Outcome<?>> callback) {
        var unsupported = new Capabilities(usableVersion.get()).check(request);
        if (unsupported != null) {
            callback.onError(unsupported);
            return;
        }
        long id = requestIds.next();
        var withId = request.setHeader(RequestHeader.newBuilder()
                        .setID(id)
                        .setUsername(authInfo.user())
                        .setAuthRevision(authInfo.revision()))
                .build();
        if (!machine.quota().admits(withId)) {
            raiseNoSpace(() -> callback.onError(Refusal.NO_SPACE));
            return;
        }
        if (Quota.hasOnlyNestedPuts(withId) && machine.alarms().isActive(AlarmType.NOSPACE)) {
            callback.onError(machine.alarms().isActive(AlarmType.CORRUPT) ? Refusal.CORRUPT : Refusal.NO_SPACE);
            return;
        }
        // Alarms are exempt, because they stop the writes that keep a member behind.
        if (!withId.hasAlarm() && isBehind.getAsBoolean()) {
            fail(callback, Refusal.TOO_MANY_REQUESTS);
            return;
        }
        if (withId.getSerializedSize() > Math.min(config.maxRequestBytes(), Wal.MAX_ENTRY_BYTES)) {
            callback.onError(Refusal.REQUEST_TOO_LARGE);
            return;
        }
        long growthBytes = machine.memory().growthBytes(withId);
        var memoryRefusal = growth.reserve(growthBytes);
        if (memoryRefusal != null) {
            callback.onError(memoryRefusal);
            return;
        }
        var route = withId.hasAlarm() ? directQueue : throttledQueue;
        submit(
                route,
                requests,
                id,
                withId.toByteArray(),
                requiredTerm,
                isCancelled,
                growth.releaseOnComplete(growthBytes, callback));
    }

    /// Proposes a small request that the cluster needs in order to work. No limit or permission applies to it.
    public void proposeInternal(InternalRaftRequest.Builder request, Callback<Outcome<?>> callback) {
        proposeInternal(request, 0, callback);
    }

    /// Proposes an internal request, optionally bound to a term.
    ///
    /// @param requiredTerm the term that this member must lead when raft receives the request; 0 for any leader
    public void proposeInternal(InternalRaftRequest.Builder request, long requiredTerm, Callback<Outcome<?>> callback) {
        long id = requestIds.next();
        request.setHeader(RequestHeader.newBuilder().setID(id));
        Members.addV2Form(request, machine.members().current().version());
        submit(directQueue, requests, id, request.build().toByteArray(), requiredTerm, null, callback);
    }

    private <T> void submit(
            Consumer<RaftLoop.Input.Propose> route,
            PendingProposals<T> pending,
            long id,
            byte[] data,
            long requiredTerm,
            @Nullable BooleanSupplier isCancelled,
            Callback<T> callback) {
        var stageListener = StageListener.current();
        long now = time.nanos();
        var proposal = new RaftLoop.Input.Propose(id, data, requiredTerm, now + config.requestTimeoutNanos());
        var waiter = new PendingProposals.Waiter<>(
                stageListener == null ? callback : new TimedProposal<>(callback, stageListener, time, syncs),
                data.length,
                now,
                proposal.deadlineNanos(),
                new AtomicLong(),
                isCancelled == null ? null : new Repetition(proposal, isCancelled));
        var refusal = pending.register(id, waiter);
        if (refusal != null) {
            fail(callback, refusal);
            return;
        }
        route.accept(proposal);
    }

    private <T> PendingProposals.Waiter<T> newWaiter(Callback<T> callback, int bytes) {
        long now = time.nanos();
        return new PendingProposals.Waiter<>(callback, bytes, now, now + config.requestTimeoutNanos());
    }

    /// Proposes a client's v2 write. As in etcd, neither `--max-request-bytes`, the quota nor alarms apply to it.
    public void proposeV2(Request request, Callback<V2Outcome> callback) {
        long id = requestIds.next();
        var withId = request.toBuilder().setID(id).build();
        if (Feature.V3_MEMBERSHIP_ENTRIES.in(machine.members().current().version())) {
            callback.onError(Refusal.NOT_CAPABLE); // an etcd member would panic on the entry
        } else if (withId.getSerializedSize() > Wal.MAX_ENTRY_BYTES) {
            callback.onError(Refusal.REQUEST_TOO_LARGE);
        } else if (isBehind.getAsBoolean()) {
            fail(callback, Refusal.TOO_MANY_REQUESTS);
        } else {
            long growthBytes = machine.memory().growthBytes(withId);
            var memoryRefusal = growth.reserve(growthBytes);
            if (memoryRefusal != null) {
                callback.onError(memoryRefusal);
            } else {
                submit(
                        throttledQueue,
                        v2Requests,
                        id,
                        withId.toByteArray(),
                        0,
                        null,
                        growth.releaseOnComplete(growthBytes, callback));
            }
        }
    }

    /// Proposes a v2 request without waiting for its result.
    ///
    /// @return the request ID
    public long proposeV2Internal(LongFunction<Request> request) {
        long id = requestIds.next();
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
            BiFunction<ConfChange, Long, RaftLoop.Input> toInput,
            Callback<ConfChangeResult> callback) {
        long id = requestIds.next();
        var confChange = change.apply(id);
        var waiter = newWaiter(callback, confChange.context().length);
        var refusal = confChanges.register(id, waiter);
        if (refusal != null) {
            callback.onError(refusal);
            return;
        }
        raft.accept(toInput.apply(confChange, waiter.deadlineNanos()));
    }

    /// Fails a request that raft did not accept and that will never be applied.
    public void fail(long requestId, Refusal refusal) {
        for (var pending : List.of(requests, v2Requests)) {
            var callback = pending.take(requestId);
            if (callback != null) {
                fail(callback, refusal);
            }
        }
        confChanges.fail(requestId, refusal);
    }

    private void fail(Callback<?> callback, Refusal refusal) {
        if (refusal == Refusal.TOO_MANY_REQUESTS && isOutOfDiskSpace.getAsBoolean()) {
            backlogRefusals.recordDiskFull(config.memberDir());
        } else if (refusal == Refusal.TOO_MANY_REQUESTS) {
            backlogRefusals.recordRefusal(requests.bytes(), PendingProposals.MAX_WAITING_BYTES);
        }
        callback.onError(refusal);
    }

    /// Fails the requests whose deadline has passed.
    ///
    /// @param errorFor returns the error for a request, given its start time
    /// @param onFailed called for each request but, as in etcd's metric, not for membership changes
    public void expire(long nowNanos, LongFunction<Refusal> errorFor, Runnable onFailed) {
        LongFunction<Refusal> countingErrorFor = startNanos -> {
            onFailed.run();
            return errorFor.apply(startNanos);
        };
        requests.expire(nowNanos, countingErrorFor);
        v2Requests.expire(nowNanos, countingErrorFor);
        confChanges.expire(nowNanos, errorFor);
    }

    /// Records that raft appended or forwarded a proposal in `term`.
    public void onSubmitted(long requestId, long term) {
        var _ = requests.onSubmitted(requestId, term)
                || v2Requests.onSubmitted(requestId, term)
                || confChanges.onSubmitted(requestId, term);
    }

    /// Fails the proposals submitted before `term`; their outcome is unknown.
    ///
    /// @param onFailed called for each request, but not for membership changes
    public void abandonBefore(long term, Runnable onFailed) {
        requests.abandonBefore(term, onFailed);
        v2Requests.abandonBefore(term, onFailed);
        confChanges.abandonBefore(term, () -> {});
    }

    public void close() {
        requests.close();
        v2Requests.close();
        confChanges.close();
    }

    /// Raises the NOSPACE alarm for this member unless it is already active.
    ///
    /// @param onComplete runs once the alarm is active or the proposal has failed
    public void raiseNoSpace(Runnable onComplete) {
        boolean isActive = machine.alarms().list().stream()
                .anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE && alarm.getMemberID() == memberId);
        if (isActive) {
            onComplete.run();
            return;
        }
        var alarm = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(memberId);
        propose(InternalRaftRequest.newBuilder().setAlarm(alarm), new Callback<>() {
            @Override
            public void onSuccess(Outcome<?> outcome) {
                onComplete.run();
            }

            @Override
            public void onError(Refusal refusal) {
                onComplete.run();
            }
        });
    }
}
