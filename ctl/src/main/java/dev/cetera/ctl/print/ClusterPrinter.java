package dev.cetera.ctl.print;

import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.MemberPromoteResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.api.etcdserverpb.MoveLeaderResponse;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/// Formats responses about members and endpoints.
public final class ClusterPrinter {
    private ClusterPrinter() {}

    public static Printable added(MemberAddResponse answer) {
        var text = "Member " + HexIds.padded(answer.getMember().getID()) + " added to cluster "
                + HexIds.padded(answer.getHeader().getClusterId());
        return Printable.of(answer, out -> out.line(text));
    }

    public static Printable removed(long id, MemberRemoveResponse answer) {
        var text = "Member " + HexIds.padded(id) + " removed from cluster "
                + HexIds.padded(answer.getHeader().getClusterId());
        return Printable.of(answer, out -> out.line(text));
    }

    public static Printable updated(long id, MemberUpdateResponse answer) {
        var text = "Member " + HexIds.padded(id) + " updated in cluster "
                + HexIds.padded(answer.getHeader().getClusterId());
        return Printable.of(answer, out -> out.line(text));
    }

    public static Printable promoted(long id, MemberPromoteResponse answer) {
        var text = "Member " + HexIds.padded(id) + " promoted in cluster "
                + HexIds.padded(answer.getHeader().getClusterId());
        return Printable.of(answer, out -> out.line(text));
    }

    public static Printable members(MemberListResponse answer) {
        var table = new Table(
                List.of("ID", "Status", "Name", "Peer Addrs", "Client Addrs"),
                answer.getMembersList().stream()
                        .map(member -> List.of(
                                Long.toHexString(member.getID()),
                                member.getName().isEmpty() ? "unstarted" : "started",
                                member.getName(),
                                String.join(",", member.getPeerURLsList()),
                                String.join(",", member.getClientURLsList())))
                        .toList());
        return Printable.of(answer, out -> table.simple().forEach(out::line))
                .withTable(table)
                .withFields(out -> {
                    Printable.header(out, answer.getHeader());
                    for (var member : answer.getMembersList()) {
                        out.field("ID", Long.toUnsignedString(member.getID()));
                        out.field("Name", GoStrconv.quote(member.getName()));
                        member.getPeerURLsList().forEach(url -> out.field("PeerURL", GoStrconv.quote(url)));
                        member.getClientURLsList().forEach(url -> out.field("ClientURL", GoStrconv.quote(url)));
                        out.line("");
                    }
                });
    }

    /// How an endpoint does.
    ///
    /// @param error empty if it is healthy
    public record Health(String endpoint, Duration took, String error) {
        public boolean isGood() {
            return error.isEmpty();
        }
    }

    /// How endpoints do.
    ///
    /// @param complaints where the simple form goes: the error stream
    public static Printable health(List<Health> all, Output complaints) {
        var table = new Table(
                List.of("endpoint", "health", "took", "error"),
                all.stream()
                        .map(each -> List.of(
                                each.endpoint(),
                                String.valueOf(each.isGood()),
                                GoDuration.text(each.took()),
                                each.error()))
                        .toList());
        return new Printable(
                out -> all.forEach(each -> complaints.line(each.endpoint()
                        + (each.isGood()
                                ? " is healthy: successfully committed proposal: took = " + GoDuration.text(each.took())
                                : " is unhealthy: failed to commit proposal: " + each.error()))),
                out -> {
                    for (var each : all) {
                        out.field("Endpoint", GoStrconv.quote(each.endpoint()));
                        out.field("Health", each.isGood());
                        out.field("Took", GoDuration.text(each.took()));
                        out.field("Error", each.error());
                        out.line("");
                    }
                },
                table,
                () -> all.stream().map(ClusterPrinter::json).collect(Collectors.joining(",", "[", "]")),
                null);
    }

    private static String json(Health each) {
        var json = new JsonPrinter()
                .open()
                .name("endpoint")
                .text(each.endpoint())
                .name("health")
                .raw(each.isGood())
                .name("took")
                .text(GoDuration.text(each.took()));
        if (!each.isGood()) {
            json.name("error").text(each.error());
        }
        return json.close().toString();
    }

    /// What an endpoint says of itself.
    public record Status(String endpoint, StatusResponse answer) {}

    public static Printable status(List<Status> all) {
        var table = new Table(
                List.of("endpoint", "ID", "version", "db size", "is leader", "raft term", "raft index"),
                all.stream().map(ClusterPrinter::row).toList());
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> all.forEach(each -> fields(out, each)),
                table,
                () -> all.stream()
                        .map(each -> new JsonPrinter()
                                .open()
                                .name("Endpoint")
                                .text(each.endpoint())
                                .name("Status")
                                .message(each.answer())
                                .close()
                                .toString())
                        .collect(Collectors.joining(",", "[", "]")),
                null);
    }

    private static List<String> row(Status each) {
        var answer = each.answer();
        long id = answer.getHeader().getMemberId();
        return List.of(
                each.endpoint(),
                Long.toHexString(id),
                answer.getVersion(),
                GoHumanize.bytes(answer.getDbSize()),
                String.valueOf(answer.getLeader() == id),
                Long.toUnsignedString(answer.getRaftTerm()),
                Long.toUnsignedString(answer.getRaftIndex()));
    }

    private static void fields(Output out, Status each) {
        var answer = each.answer();
        Printable.header(out, answer.getHeader());
        out.field("Version", GoStrconv.quote(answer.getVersion()));
        out.field("DBSize", answer.getDbSize());
        out.field("Leader", Long.toUnsignedString(answer.getLeader()));
        out.field("RaftIndex", Long.toUnsignedString(answer.getRaftIndex()));
        out.field("RaftTerm", Long.toUnsignedString(answer.getRaftTerm()));
        out.field("Endpoint", GoStrconv.quote(each.endpoint()));
        out.line("");
    }

    /// The hash of what an endpoint stores.
    public record Hash(String endpoint, HashKVResponse answer) {}

    public static Printable hashes(List<Hash> all) {
        var table = new Table(
                List.of("endpoint", "hash"),
                all.stream()
                        .map(each -> List.of(
                                each.endpoint(),
                                Integer.toUnsignedString(each.answer().getHash())))
                        .toList());
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> {
                    for (var each : all) {
                        Printable.header(out, each.answer().getHeader());
                        out.field("Endpoint", GoStrconv.quote(each.endpoint()));
                        out.field("Hash", Integer.toUnsignedString(each.answer().getHash()));
                        out.line("");
                    }
                },
                table,
                () -> all.stream()
                        .map(each -> new JsonPrinter()
                                .open()
                                .name("Endpoint")
                                .text(each.endpoint())
                                .name("HashKV")
                                .message(each.answer())
                                .close()
                                .toString())
                        .collect(Collectors.joining(",", "[", "]")),
                null);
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
                        out.field("MemberID", Long.toUnsignedString(alarm.getMemberID()));
                        out.field("AlarmType", alarm.getAlarm().name());
                        out.line("");
                    }
                });
    }
}
