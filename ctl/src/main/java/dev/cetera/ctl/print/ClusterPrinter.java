package dev.cetera.ctl.print;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.DowngradeResponse;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.MemberPromoteResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.api.etcdserverpb.MoveLeaderResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;

/// Formats responses about membership, leadership, alarms and downgrades. Stateless.
public final class ClusterPrinter {
    private ClusterPrinter() {}

    public static Printable memberAdd(MemberAddResponse response, Output style) {
        var role = response.getMember().getIsLearner() && style.has(Feature.CTL_DETAILED_MESSAGES) ? " as learner" : "";
        return memberChange(
                response, response.getHeader(), response.getMember().getID(), "added" + role + " to", style);
    }

    public static Printable memberRemove(long id, MemberRemoveResponse response, Output style) {
        return memberChange(response, response.getHeader(), id, "removed from", style);
    }

    public static Printable memberUpdate(long id, MemberUpdateResponse response, Output style) {
        return memberChange(response, response.getHeader(), id, "updated in", style);
    }

    public static Printable memberPromote(long id, MemberPromoteResponse response, Output style) {
        return memberChange(response, response.getHeader(), id, "promoted in", style);
    }

    private static Printable memberChange(
            Message response, ResponseHeader header, long id, String change, Output style) {
        var text = "Member " + HexIds.padded(id) + " " + change + " cluster " + HexIds.padded(header.getClusterId());
        return Printable.of(response, out -> out.line(text))
                .withJson(() -> json(response, style, Feature.CTL_HEX_MEMBER_CHANGES));
    }

    private static String json(Message response, Output style, Feature hexIds) {
        return (style.isHex(hexIds) ? JsonPrinter.withHexIds() : new JsonPrinter())
                .message(response)
                .toString();
    }

    public static Printable members(MemberListResponse response, Output style) {
        boolean showLearners = style.has(Feature.CTL_LEARNER_COLUMNS);
        var table = new Columns<Member>()
                .add("ID", member -> Long.toHexString(member.getID()))
                .add("Status", member -> member.getName().isEmpty() ? "unstarted" : "started")
                .add("Name", Member::getName)
                .add("Peer Addrs", member -> String.join(",", member.getPeerURLsList()))
                .add("Client Addrs", member -> String.join(",", member.getClientURLsList()))
                .addIf(showLearners, "Is Learner", Member::getIsLearner)
                .table(response.getMembersList());
        return Printable.of(response, out -> table.simple().forEach(out::line))
                .withTable(table)
                .withJson(() -> json(response, style, Feature.CTL_HEX_MEMBER_LIST))
                .withFields(out -> {
                    Printable.header(out, response.getHeader());
                    for (var member : response.getMembersList()) {
                        out.idField("ID", member.getID());
                        out.field("Name", GoStrconv.quote(member.getName()));
                        member.getPeerURLsList().forEach(url -> out.field("PeerURL", GoStrconv.quote(url)));
                        member.getClientURLsList().forEach(url -> out.field("ClientURL", GoStrconv.quote(url)));
                        if (showLearners) {
                            out.field("IsLearner", member.getIsLearner());
                        }
                        out.line("");
                    }
                });
    }

    /// Formats the response to `downgrade validate`, `enable` or `cancel`, as named by `action`.
    public static Printable downgrade(String action, DowngradeResponse response) {
        return Printable.of(
                response,
                out -> out.line("Downgrade " + action + " success, cluster version " + response.getVersion()));
    }

    public static Printable moveLeader(long oldLeaderId, long newLeaderId, MoveLeaderResponse response) {
        var text =
                "Leadership transferred from " + Long.toHexString(oldLeaderId) + " to " + Long.toHexString(newLeaderId);
        return Printable.of(response, out -> out.line(text));
    }

    public static Printable alarms(AlarmResponse response) {
        return Printable.of(
                        response,
                        out -> response.getAlarmsList()
                                .forEach(alarm -> out.line("memberID:"
                                        + Long.toUnsignedString(alarm.getMemberID()) + " alarm:"
                                        + alarm.getAlarm().name() + " ")))
                .withFields(out -> {
                    Printable.header(out, response.getHeader());
                    for (var alarm : response.getAlarmsList()) {
                        out.idField("MemberID", alarm.getMemberID());
                        out.field("AlarmType", alarm.getAlarm().name());
                        out.line("");
                    }
                });
    }
}
