package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.lab.history.Outcome;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes sequential calls, usually to the same member as long as it responds.
final class Client {
    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final int clientId;
    private @Nullable Endpoint endpoint;

    Client(WorkloadContext context, Workload.Plan plan) {
        this.context = context;
        this.plan = plan;
        this.clientId = context.recorder().newClient();
    }

    void start() {
        pause(context.profile().pause());
    }

    private void pause(DurationRange duration) {
        context.scheduler().schedule(duration.sample(context.random()), this::sendNext);
    }

    private void sendNext() {
        if (plan.isStopped()) {
            return;
        }
        if (endpoint == null || context.oneIn(20)) {
            endpoint = context.endpoints().pick(context.random());
        }
        if (endpoint == null) {
            pause(WorkloadContext.FAILURE_BACKOFF);
        } else {
            send(endpoint, context.profile().randomKind(context.random()));
        }
    }

    /// Reads all keys, retrying until it succeeds.
    void readAll() {
        plan.addFinalReads(1);
        tryToReadAll();
    }

    private void tryToReadAll() {
        var target = context.endpoints().pick(context.random());
        Runnable retry = () -> context.scheduler()
                .schedule(WorkloadContext.FAILURE_BACKOFF.sample(context.random()), this::tryToReadAll);
        if (target == null) {
            retry.run();
            return;
        }
        var allKeys = RangeRequest.newBuilder()
                .setKey(Keyspace.UNBOUNDED)
                .setRangeEnd(Keyspace.UNBOUNDED)
                .build();
        call(target, KVGrpc.getRangeMethod(), allKeys, _ -> {}, outcome -> {
            if (outcome instanceof Outcome.Succeeded) {
                plan.addFinalReads(-1);
            } else {
                retry.run();
            }
        });
    }

    private void send(Endpoint target, OperationKind kind) {
        var requests = plan.requests();
        switch (kind) {
            case PUT -> call(target, KVGrpc.getPutMethod(), requests.put());
            case DELETE -> call(target, KVGrpc.getDeleteRangeMethod(), requests.delete());
            case TXN -> call(target, KVGrpc.getTxnMethod(), plan.txns().next());
            case RANGE -> call(target, KVGrpc.getRangeMethod(), requests.range());
            case COUNT -> incrementCounter(target, plan.keys().counterKey());
            case COMPACT -> call(target, KVGrpc.getCompactMethod(), requests.compaction());
            case GRANT -> call(target, LeaseGrpc.getLeaseGrantMethod(), requests.grant());
            case TIME_TO_LIVE -> call(target, LeaseGrpc.getLeaseTimeToLiveMethod(), requests.timeToLive());
            case LEASES -> call(target, LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
            case REVOKE ->
                call(
                        target,
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder()
                                .setID(context.observedState().randomLease())
                                .build());
            case KEEP_ALIVE -> {
                plan.keepAlive(context.observedState().randomLease());
                pause(context.profile().pause());
            }
            case STATUS -> call(target, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            case HASH_KV -> call(target, MaintenanceGrpc.getHashKVMethod(), requests.hash());
            case ALARM -> call(target, MaintenanceGrpc.getAlarmMethod(), requests.alarm());
            case ACCOUNT -> throw new IllegalStateException("only the administrator sends auth requests");
            case DEFRAGMENT ->
                call(target, MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
            case SNAPSHOT -> saveSnapshot(target);
            case MEMBERS -> call(target, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
            case MOVE_LEADER ->
                call(
                        target,
                        MaintenanceGrpc.getMoveLeaderMethod(),
                        MoveLeaderRequest.newBuilder()
                                .setTargetID(context.observedState().randomMember())
                                .build());
        }
    }

    /// Reads a counter and increments it with a compare-and-swap.
    private void incrementCounter(Endpoint target, ByteString counter) {
        var read = RangeRequest.newBuilder().setKey(counter).build();
        call(target, KVGrpc.getRangeMethod(), read, _ -> {}, outcome -> {
            if (outcome instanceof Outcome.Succeeded(RangeResponse rangeResponse) && !plan.isStopped()) {
                long value = rangeResponse.getKvsCount() == 0
                        ? 0
                        : Long.parseLong(rangeResponse.getKvs(0).getValue().toStringUtf8());
                long modRevision = rangeResponse.getKvsCount() == 0
                        ? 0
                        : rangeResponse.getKvs(0).getModRevision();
                compareAndSwap(target, counter, TxnGenerator.increment(counter, modRevision, value));
            } else {
                scheduleNext(outcome);
            }
        });
    }

    private void compareAndSwap(Endpoint target, ByteString counter, TxnRequest request) {
        call(target, KVGrpc.getTxnMethod(), request, _ -> {}, outcome -> {
            if (outcome instanceof Outcome.Succeeded(TxnResponse response) && response.getSucceeded()) {
                plan.counts().recordIncrement(counter);
            } else if (outcome instanceof Outcome.Unknown) {
                plan.counts().recordUnknownIncrement(counter);
            }
            scheduleNext(outcome);
        });
    }

    private void saveSnapshot(Endpoint source) {
        var chunks = new ArrayList<ByteString>();
        Consumer<SnapshotResponse> onMessage = chunk -> {
            if (plan.wantsSnapshots()) {
                chunks.add(chunk.getBlob());
            }
        };
        call(source, MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance(), onMessage, outcome -> {
            if (outcome instanceof Outcome.Succeeded && plan.wantsSnapshots()) {
                plan.onSnapshotSaved(source.member(), ByteString.copyFrom(chunks));
            }
            scheduleNext(outcome);
        });
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint target, MethodDescriptor<Q, A> method, Q request) {
        call(target, method, request, _ -> {}, this::scheduleNext);
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint target,
            MethodDescriptor<Q, A> method,
            Q request,
            Consumer<A> onMessage,
            Consumer<Outcome> callback) {
        var entry = context.recorder().recordCall(clientId, target.member(), request);
        var unaryCall = UnaryCall.start(
                target.channel(),
                method,
                UnaryCall.headers(context.randomLeaderPolicy()),
                request,
                onMessage,
                outcome -> {
                    context.recorder().recordEnd(entry, outcome);
                    if (outcome instanceof Outcome.Succeeded(var response)) {
                        context.observedState().observe(request, response);
                    }
                    callback.accept(outcome);
                });
        context.scheduler().schedule(context.profile().timeout().sample(context.random()), unaryCall::abandon);
    }

    private void scheduleNext(Outcome outcome) {
        boolean unavailable = switch (outcome) {
            case Outcome.Succeeded _ -> false;
            case Outcome.Rejected refused -> refused.code() == Status.Code.UNAVAILABLE;
            case Outcome.Unknown _ -> true;
        };
        if (unavailable) {
            endpoint = null;
        }
        pause(unavailable ? WorkloadContext.FAILURE_BACKOFF : context.profile().pause());
    }
}
