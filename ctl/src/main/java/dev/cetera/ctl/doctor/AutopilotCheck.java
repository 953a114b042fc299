package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;

/// Reports what autopilot is doing or waiting for, and notes which members it can replace. Stateless.
final class AutopilotCheck {
    private AutopilotCheck() {}

    static void run(ClusterStatusResponse status, Findings findings) {
        var autopilotMembers = status.getMembersList().stream()
                .filter(MemberStatus::getAutopilot)
                .toList();
        autopilotMembers.forEach(member -> findings.markAutopilot(member.getID()));
        if (!autopilotMembers.isEmpty()) {
            status.getActivitiesList()
                    .forEach(text -> findings.add(Severity.INFO, Check.AUTOPILOT, Findings.CLUSTER, text, ""));
        }
    }
}
