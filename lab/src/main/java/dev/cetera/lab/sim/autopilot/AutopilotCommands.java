package dev.cetera.lab.sim.autopilot;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.node.Callback;
import dev.cetera.node.request.LocalNode;
import java.util.function.Consumer;

/// Sends the operator's `member` commands, each to any member that serves. Their outcome shows in the member list.
/// Confined to the simulation thread.
record AutopilotCommands(AutopilotWorld world, AutopilotDeployment deployment) {
    void add(String peerUrl, boolean learner) {
        var request = MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(learner)
                .build();
        send(node -> node.memberAdd(request, Callback.noop()));
    }

    void promote(long id) {
        var request = MemberPromoteRequest.newBuilder().setID(id).build();
        send(node -> node.memberPromote(request, null, Callback.noop()));
    }

    void remove(long id) {
        var request = MemberRemoveRequest.newBuilder().setID(id).build();
        send(node -> node.memberRemove(request, Callback.noop()));
    }

    void update(long id, String peerUrl) {
        var request =
                MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(peerUrl).build();
        send(node -> node.memberUpdate(request, Callback.noop()));
    }

    private void send(Consumer<LocalNode> request) {
        var serving = deployment.processesWhere(AutopilotProcess::isServing);
        if (!serving.isEmpty()) {
            var host = world.pickRandom(serving).host;
            host.schedule(host.incarnation(), 0, () -> request.accept(host.node()));
        }
    }
}
