package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import java.util.List;

/// Generates requests of the Cluster and Maintenance services. [Topology] rejects the membership changes among them
/// that would succeed. Not thread-safe.
final class AdminRequests {
    private final Values values;

    AdminRequests(Values values) {
        this.values = values;
    }

    static Request alarm(AlarmAction action, AlarmType type, long member) {
        return new Request(
                "Alarm",
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(type)
                        .setMemberID(member)
                        .build());
    }

    static Request memberAdd(String url, boolean learner) {
        return new Request(
                "MemberAdd",
                MemberAddRequest.newBuilder()
                        .addPeerURLs(url)
                        .setIsLearner(learner)
                        .build());
    }

    static Request memberPromote(long member) {
        return new Request(
                "MemberPromote", MemberPromoteRequest.newBuilder().setID(member).build());
    }

    static Request memberRemove(long member) {
        return new Request(
                "MemberRemove", MemberRemoveRequest.newBuilder().setID(member).build());
    }

    static Request moveLeader(long member) {
        return new Request(
                "MoveLeader", MoveLeaderRequest.newBuilder().setTargetID(member).build());
    }

    static Request downgrade(DowngradeAction action, String version) {
        return new Request(
                "Downgrade",
                DowngradeRequest.newBuilder()
                        .setAction(action)
                        .setVersion(version)
                        .build());
    }

    Request next() {
        return switch (values.nextInt(16)) {
            case 0, 1 ->
                values.percentChance(10) ? Request.empty("MemberAdd") : memberAdd(url(), values.percentChance(50));
            case 2 -> memberRemove(member());
            case 3 -> memberPromote(member());
            case 4, 5 -> memberUpdate();
            case 6 ->
                new Request(
                        "MemberList",
                        MemberListRequest.newBuilder()
                                .setLinearizable(values.percentChance(50))
                                .build());
            case 7 -> moveLeader(member());
            case 8, 9 ->
                new Request(
                        "HashKV",
                        HashKVRequest.newBuilder()
                                .setRevision(values.revision())
                                .build());
            case 10 -> alarm(AlarmAction.GET, AlarmType.forNumber(values.nextInt(3)), member());
            case 11 ->
                values.percentChance(25)
                        ? alarm(AlarmAction.ACTIVATE, AlarmType.NONE, member())
                        : alarm(AlarmAction.DEACTIVATE, AlarmType.forNumber(values.nextInt(3)), member());
            case 12 ->
                downgrade(
                        values.percentChance(75) ? DowngradeAction.VALIDATE : DowngradeAction.CANCEL,
                        values.oneOf(List.of("3.4", "3.5", "3.6", "3.5.9", "3.6.0", "3.7", "4", "", "x")));
            default -> Request.empty(values.oneOf(List.of("Status", "Status", "Defragment", "Hash", "Snapshot")));
        };
    }

    private Request memberUpdate() {
        int member = values.between(1, 4);
        String url = values.percentChance(60) ? Placeholders.peerUrl(member) : url();
        return new Request(
                "MemberUpdate",
                MemberUpdateRequest.newBuilder()
                        .setID(values.percentChance(80) ? member : member())
                        .addPeerURLs(url)
                        .build());
    }

    private String url() {
        return values.percentChance(25)
                ? values.oneOf(Placeholders.INVALID_URLS)
                : Placeholders.peerUrl(values.between(1, 5));
    }

    private long member() {
        return values.percentChance(25) ? values.oneOf(List.of(0L, 99L, -1L)) : values.between(1, 4);
    }
}
