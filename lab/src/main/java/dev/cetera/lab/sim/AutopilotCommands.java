package dev.cetera.lab.sim;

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
        send(node -> node.memberAdd(request, Callback.ignoring()));
    }

    void promote(long id) {
        var request = MemberPromoteRequest.newBuilder().setID(id).build();
        send(node -> node.memberPromote(request, null, Callback.ignoring()));
    }

    void remove(long id) {
        var request = MemberRemoveRequest.newBuilder().setID(id).build();
        send(node -> node.memberRemove(request, Callback.ignoring()));
    }

    void update(long id, String peerUrl) {
        var request =
                MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(peerUrl).build();
        send(node -> node.memberUpdate(request, Callback.ignoring()));
    }

    private void send(Consumer<LocalNode> request) {
        var serving = deployment.where(AutopilotProcess::serves);
        if (!serving.isEmpty()) {
            var host = world.any(serving).host;
            host.soon(host.life(), 0, () -> request.accept(host.desk()));
        }
    }
}
