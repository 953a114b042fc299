package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A member as one round of queries has found it. Immutable.
///
/// @param report null if it did not respond under its ID
/// @param lag the number of committed entries that it has not applied, or -1 if that is unknown
/// @param partitioned whether it knows no leader although the observer does
/// @param hasEtcdData whether it is known to run etcd, or to have taken over the data directory of etcd
record ObservedMember(
        Member member, @Nullable MemberReport report, long lag, boolean partitioned, boolean hasEtcdData) {
    /// The lag above which a member does not count as healthy. It exceeds what a busy member applies per round trip.
    private static final long MAX_LAG = 20_000;

    ObservedMember(Member member, @Nullable MemberReport report, long lag) {
        this(member, report, lag, false, false);
    }

    ObservedMember withNameIfMissing(String name) {
        if (member.isStarted() || name.isEmpty()) {
            return this;
        }
        var named = new Member(member.id(), member.peerUrls(), name, List.of(), member.learner());
        return new ObservedMember(named, report, lag, partitioned, hasEtcdData);
    }

    /// Returns the members that any of these reports to make no entries durable.
    static List<Long> stalledIds(List<ObservedMember> members) {
        return members.stream()
                .flatMap(member -> Stream.ofNullable(member.report()))
                .flatMap(report -> report.getStalledIDsList().stream())
                .toList();
    }

    /// Returns whether it lags because of a fault that it names.
    boolean hasReportedStall() {
        return health() == MemberStatus.Health.LAGGING && report != null && report.getFaultsCount() > 0;
    }

    ObservedMember asStalled() {
        if (report == null || report.getStalled()) {
            return this;
        }
        var stalled = report.toBuilder().setStalled(true);
        if (report.getActivity().isEmpty()) {
            var fault = "not acknowledging the leader's entries";
            stalled.addFaults(fault).setActivity(fault);
        }
        return new ObservedMember(member, stalled.build(), lag, partitioned, hasEtcdData);
    }

    long id() {
        return member.id();
    }

    boolean isVoter() {
        return !member.learner();
    }

    boolean hasAutopilot() {
        return report != null && report.getAutopilot();
    }

    /// Returns whether it has ever caught up with the cluster. The name does not show that for an initial member.
    boolean hasPublished() {
        return !member.clientUrls().isEmpty();
    }

    MemberStatus.Health health() {
        if (report == null) {
            return MemberStatus.Health.UNREACHABLE;
        }
        if (report.getDiverged()) {
            return MemberStatus.Health.DIVERGED;
        }
        if (!hasPublished() || report.getStarting()) {
            return MemberStatus.Health.STARTING;
        }
        if (partitioned) {
            return MemberStatus.Health.UNREACHABLE;
        }
        return lag > MAX_LAG || report.getStalled() ? MemberStatus.Health.LAGGING : MemberStatus.Health.HEALTHY;
    }

    boolean isHealthy() {
        return health() == MemberStatus.Health.HEALTHY;
    }

    /// Returns its ID, with its name or else its peer URLs.
    @Override
    public String toString() {
        return MemberId.text(id()) + " ("
                + Log.sanitize(member.isStarted() ? member.name() : String.join(",", member.peerUrls())) + ")";
    }
}
