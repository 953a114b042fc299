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

    public static Printable added(MemberAddResponse answer, Output style) {
        var role = answer.getMember().getIsLearner() && style.has(Feature.CTL_DETAILED_MESSAGES) ? " as learner" : "";
        return changed(answer, answer.getHeader(), answer.getMember().getID(), "added" + role + " to", style);
    }

    public static Printable removed(long id, MemberRemoveResponse answer, Output style) {
        return changed(answer, answer.getHeader(), id, "removed from", style);
    }

    public static Printable updated(long id, MemberUpdateResponse answer, Output style) {
        return changed(answer, answer.getHeader(), id, "updated in", style);
    }

    public static Printable promoted(long id, MemberPromoteResponse answer, Output style) {
        return changed(answer, answer.getHeader(), id, "promoted in", style);
    }

    private static Printable changed(Message answer, ResponseHeader header, long id, String change, Output style) {
        var text = "Member " + HexIds.padded(id) + " " + change + " cluster " + HexIds.padded(header.getClusterId());
        return Printable.of(answer, out -> out.line(text))
                .withJson(() -> json(answer, style, Feature.CTL_HEX_MEMBER_CHANGES));
    }

    private static String json(Message answer, Output style, Feature hexIds) {
        return (style.isHex(hexIds) ? JsonPrinter.withHexIds() : new JsonPrinter())
                .message(answer)
                .toString();
    }

    public static Printable members(MemberListResponse answer, Output style) {
        boolean learners = style.has(Feature.CTL_LEARNER_COLUMNS);
        var table = new Columns<Member>()
                .add("ID", member -> Long.toHexString(member.getID()))
                .add("Status", member -> member.getName().isEmpty() ? "unstarted" : "started")
                .add("Name", Member::getName)
                .add("Peer Addrs", member -> String.join(",", member.getPeerURLsList()))
                .add("Client Addrs", member -> String.join(",", member.getClientURLsList()))
                .addIf(learners, "Is Learner", Member::getIsLearner)
                .table(answer.getMembersList());
        return Printable.of(answer, out -> table.simple().forEach(out::line))
                .withTable(table)
                .withJson(() -> json(answer, style, Feature.CTL_HEX_MEMBER_LIST))
                .withFields(out -> {
                    Printable.header(out, answer.getHeader());
                    for (var member : answer.getMembersList()) {
                        out.idField("ID", member.getID());
                        out.field("Name", GoStrconv.quote(member.getName()));
                        member.getPeerURLsList().forEach(url -> out.field("PeerURL", GoStrconv.quote(url)));
                        member.getClientURLsList().forEach(url -> out.field("ClientURL", GoStrconv.quote(url)));
                        if (learners) {
                            out.field("IsLearner", member.getIsLearner());
                        }
                        out.line("");
                    }
                });
    }

    /// Formats the response to `downgrade validate`, `enable` or `cancel`, as named by `action`.
    public static Printable downgrade(String action, DowngradeResponse answer) {
        return Printable.of(
                answer, out -> out.line("Downgrade " + action + " success, cluster version " + answer.getVersion()));
    }

    public static Printable movedLeader(long from, long to, MoveLeaderResponse answer) {
        var text = "Leadership transferred from " + Long.toHexString(from) + " to " + Long.toHexString(to);
        return Printable.of(answer, out -> out.line(text));
    }

    public static Printable alarms(AlarmResponse answer) {
        return Printable.of(
                        answer,
                        out -> answer.getAlarmsList()
                                .forEach(alarm -> out.line("memberID:"
                                        + Long.toUnsignedString(alarm.getMemberID()) + " alarm:"
                                        + alarm.getAlarm().name() + " ")))
                .withFields(out -> {
                    Printable.header(out, answer.getHeader());
                    for (var alarm : answer.getAlarmsList()) {
                        out.idField("MemberID", alarm.getMemberID());
                        out.field("AlarmType", alarm.getAlarm().name());
                        out.line("");
                    }
                });
    }
}
