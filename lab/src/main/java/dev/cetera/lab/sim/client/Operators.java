package dev.cetera.lab.sim.client;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.raft.ConfChange;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Sends administrative requests through the cluster's own services. Failed requests are not retried. Confined to the
/// simulation thread.
public final class Operators {
    private final SimEndpoints simEndpoints;
    private final EventQueue eventQueue;
    private final Trace trace;

    public Operators(SimEndpoints simEndpoints, EventQueue eventQueue, Trace trace) {
        this.simEndpoints = simEndpoints;
        this.eventQueue = eventQueue;
        this.trace = trace;
    }

    public void defragment(Host host) {
        trace.add(host.name, "receives Defragment");
        call(host, MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance(), _ -> {});
    }

    /// Requests a leadership transfer.
    ///
    /// @param callback receives the call's status, which is OK if the transfer succeeded
    public void moveLeader(Host leader, Host target, Consumer<Status> callback) {
        trace.add(leader.name, "receives MoveLeader to", target.name);
        var request =
                MoveLeaderRequest.newBuilder().setTargetID(target.memberId()).build();
        call(leader, MaintenanceGrpc.getMoveLeaderMethod(), request, callback);
    }

    /// Raises or disarms a CORRUPT alarm for a member.
    public void sendCorruptAlarm(Host endpoint, long member, AlarmAction action) {
        trace.add(endpoint.name, "receives a CORRUPT alarm request:", Long.toHexString(member), action.name());
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(member)
                .setAlarm(AlarmType.CORRUPT)
                .build();
        call(endpoint, MaintenanceGrpc.getAlarmMethod(), request, _ -> {});
    }

    public void addMember(Host endpoint, Host added, boolean asLearner, Runnable onComplete) {
        trace.add(endpoint.name, asLearner ? "receives MemberAdd of learner" : "receives MemberAdd", added.name);
        var request = MemberAddRequest.newBuilder()
                .addPeerURLs(Host.peerUrl(added.name))
                .setIsLearner(asLearner)
                .build();
        call(endpoint, ClusterGrpc.getMemberAddMethod(), request, _ -> onComplete.run());
    }

    public void promote(Host endpoint, long learner) {
        trace.add(endpoint.name, "receives MemberPromote", Long.toHexString(learner));
        var request = MemberPromoteRequest.newBuilder().setID(learner).build();
        call(endpoint, ClusterGrpc.getMemberPromoteMethod(), request, _ -> {});
    }

    public void removeMember(Host endpoint, Host removed, Runnable onComplete) {
        trace.add(endpoint.name, "receives MemberRemove", removed.name);
        var request = MemberRemoveRequest.newBuilder().setID(removed.memberId()).build();
        call(endpoint, ClusterGrpc.getMemberRemoveMethod(), request, _ -> onComplete.run());
    }

    /// Updates a member's peer URLs.
    public void updateMember(Host endpoint, Host member, List<String> peerUrls, Runnable onComplete) {
        trace.add(endpoint.name, "receives MemberUpdate", member.name, peerUrls.toString());
        var request = MemberUpdateRequest.newBuilder()
                .setID(member.memberId())
                .addAllPeerURLs(peerUrls)
                .build();
        call(endpoint, ClusterGrpc.getMemberUpdateMethod(), request, _ -> onComplete.run());
    }

    /// Proposes a configuration change directly, bypassing the services' admission checks.
    ///
    /// @param change creates the change from its request ID
    public void reconfigure(Host endpoint, LongFunction<ConfChange> change) {
        trace.add(endpoint.name, "proposes an unchecked configuration change");
        endpoint.schedule(
                endpoint.incarnation(),
                0,
                () -> endpoint.engine().proposer().reconfigure(change, new Callback<>() {
                    @Override
                    public void onSuccess(ConfChangeResult outcome) {
                        trace.add(
                                endpoint.name,
                                "has applied a configuration change:",
                                outcome.getClass().getSimpleName());
                    }

                    @Override
                    public void onError(Refusal error) {
                        trace.add(endpoint.name, "rejects a configuration change:", error.text());
                    }
                }));
    }

    private <Q extends Message, A> void call(
            Host host, MethodDescriptor<Q, A> method, Q request, Consumer<Status> callback) {
        var call = simEndpoints.asRoot(host).newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        trace.add(host.name, "responds to the operator:", String.valueOf(status.getCode()));
                        eventQueue.schedule(0, () -> callback.accept(status));
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
    }
}
