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
    private final int number;
    private @Nullable Endpoint endpoint;

    Client(WorkloadContext context, Workload.Plan plan) {
        this.context = context;
        this.plan = plan;
        this.number = context.recorder().newClient();
    }

    void begin() {
        pause(context.profile().pause());
    }

    private void pause(DurationRange length) {
        context.stage().in(length.any(context.random()), this::next);
    }

    private void next() {
        if (plan.isOver()) {
            return;
        }
        if (endpoint == null || context.once(20)) {
            endpoint = context.doors().any(context.random());
        }
        if (endpoint == null) {
            pause(WorkloadContext.AFTER_FAILURE);
        } else {
            act(endpoint, context.profile().any(context.random()));
        }
    }

    /// Reads all keys, retrying until it succeeds.
    void readAll() {
        plan.reads(1);
        tryToReadAll();
    }

    private void tryToReadAll() {
        var to = context.doors().any(context.random());
        Runnable again =
                () -> context.stage().in(WorkloadContext.AFTER_FAILURE.any(context.random()), this::tryToReadAll);
        if (to == null) {
            again.run();
            return;
        }
        var everything = RangeRequest.newBuilder()
                .setKey(Keyspace.OPEN)
                .setRangeEnd(Keyspace.OPEN)
                .build();
        call(to, KVGrpc.getRangeMethod(), everything, _ -> {}, outcome -> {
            if (outcome instanceof Outcome.Answered) {
                plan.reads(-1);
            } else {
                again.run();
            }
        });
    }

    private void act(Endpoint to, OperationKind kind) {
        var requests = plan.requests();
        switch (kind) {
            case PUT -> call(to, KVGrpc.getPutMethod(), requests.put());
            case DELETE -> call(to, KVGrpc.getDeleteRangeMethod(), requests.delete());
            case TXN -> call(to, KVGrpc.getTxnMethod(), plan.txns().next());
            case RANGE -> call(to, KVGrpc.getRangeMethod(), requests.range());
            case COUNT -> count(to, plan.keys().counter());
            case COMPACT -> call(to, KVGrpc.getCompactMethod(), requests.compaction());
            case GRANT -> call(to, LeaseGrpc.getLeaseGrantMethod(), requests.grant());
            case TIME_TO_LIVE -> call(to, LeaseGrpc.getLeaseTimeToLiveMethod(), requests.timeToLive());
            case LEASES -> call(to, LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
            case REVOKE ->
                call(
                        to,
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder()
                                .setID(context.lore().someLease())
                                .build());
            case KEEP_ALIVE -> {
                plan.keepAlive(context.lore().someLease());
                pause(context.profile().pause());
            }
            case STATUS -> call(to, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            case HASH_KV -> call(to, MaintenanceGrpc.getHashKVMethod(), requests.hash());
            case ALARM -> call(to, MaintenanceGrpc.getAlarmMethod(), requests.alarm());
            case ACCOUNT -> throw new IllegalStateException("only the administrator sends auth requests");
            case DEFRAGMENT -> call(to, MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
            case SNAPSHOT -> saveSnapshot(to);
            case MEMBERS -> call(to, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
            case MOVE_LEADER ->
                call(
                        to,
                        MaintenanceGrpc.getMoveLeaderMethod(),
                        MoveLeaderRequest.newBuilder()
                                .setTargetID(context.lore().someMember())
                                .build());
        }
    }

    /// Reads a counter and increments it with a compare-and-swap.
    private void count(Endpoint to, ByteString counter) {
        var read = RangeRequest.newBuilder().setKey(counter).build();
        call(to, KVGrpc.getRangeMethod(), read, _ -> {}, outcome -> {
            if (outcome instanceof Outcome.Answered(RangeResponse found) && !plan.isOver()) {
                long value = found.getKvsCount() == 0
                        ? 0
                        : Long.parseLong(found.getKvs(0).getValue().toStringUtf8());
                long modified = found.getKvsCount() == 0 ? 0 : found.getKvs(0).getModRevision();
                raise(to, counter, TxnGenerator.raise(counter, modified, value));
            } else {
                scheduleNext(outcome);
            }
        });
    }

    private void raise(Endpoint to, ByteString counter, TxnRequest request) {
        call(to, KVGrpc.getTxnMethod(), request, _ -> {}, outcome -> {
            if (outcome instanceof Outcome.Answered(TxnResponse response) && response.getSucceeded()) {
                plan.counts().raised(counter);
            } else if (outcome instanceof Outcome.Unknown) {
                plan.counts().perhapsRaised(counter);
            }
            scheduleNext(outcome);
        });
    }

    private void saveSnapshot(Endpoint from) {
        var chunks = new ArrayList<ByteString>();
        Consumer<SnapshotResponse> each = chunk -> {
            if (plan.wantsSnapshots()) {
                chunks.add(chunk.getBlob());
            }
        };
        call(from, MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance(), each, outcome -> {
            if (outcome instanceof Outcome.Answered && plan.wantsSnapshots()) {
                plan.saved(from.member(), ByteString.copyFrom(chunks));
            }
            scheduleNext(outcome);
        });
    }

    private <Q extends Message, A extends Message> void call(Endpoint to, MethodDescriptor<Q, A> method, Q request) {
        call(to, method, request, _ -> {}, this::scheduleNext);
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint to, MethodDescriptor<Q, A> method, Q request, Consumer<A> each, Consumer<Outcome> then) {
        var entry = context.recorder().called(number, to.member(), request);
        var unaryCall =
                UnaryCall.begin(to.channel(), method, UnaryCall.headers(context.leader()), request, each, outcome -> {
                    context.recorder().ended(entry, outcome);
                    if (outcome instanceof Outcome.Answered(var response)) {
                        context.lore().observe(request, response);
                    }
                    then.accept(outcome);
                });
        context.stage().in(context.profile().patience().any(context.random()), unaryCall::giveUp);
    }

    private void scheduleNext(Outcome outcome) {
        boolean unavailable = switch (outcome) {
            case Outcome.Answered _ -> false;
            case Outcome.Refused refused -> refused.code() == Status.Code.UNAVAILABLE;
            case Outcome.Unknown _ -> true;
        };
        if (unavailable) {
            endpoint = null;
        }
        pause(unavailable ? WorkloadContext.AFTER_FAILURE : context.profile().pause());
    }
}
