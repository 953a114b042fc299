package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.ctl.rpc.RpcException;
import java.util.List;

/// Reports what autopilot is doing or waiting for, and notes which members it can replace. Stateless.
final class AutopilotCheck {
    private AutopilotCheck() {}

    static void run(ClusterClient client, List<MemberState> reached, Findings findings) {
        for (var member : reached) {
            try {
                var status = client.call(
                        member.endpoint(), ClusterStatusGrpc.getGetMethod(), ClusterStatusRequest.getDefaultInstance());
                var managed = status.getMembersList().stream()
                        .filter(MemberStatus::getAutopilot)
                        .toList();
                managed.forEach(each -> findings.markAutopilot(each.getID()));
                if (!managed.isEmpty()) {
                    status.getActivitiesList()
                            .forEach(text -> findings.add(Severity.INFO, Check.AUTOPILOT, Findings.CLUSTER, text, ""));
                }
                return;
            } catch (RpcException _) {
                // It is an etcd member, or other checks report why it does not respond.
            }
        }
    }
}
