package dev.cetera.ctl.print;

import dev.cetera.api.ceterapb.ClusterCaStatus;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// Formats the result of `cluster status`. Stateless.
public final class ClusterStatusPrinter {
    /// Whether the members' programs, commits and leader priorities are printed.
    public enum Width {
        NORMAL,
        WIDE
    }

    private ClusterStatusPrinter() {}

    public static Printable status(ClusterStatusResponse status, Width width) {
        boolean clusterCa = status.getMembersList().stream().anyMatch(MemberStatus::hasClusterCa);
        var table = new Columns<MemberStatus>()
                .add("ID", member -> Long.toHexString(member.getID()))
                .add("Name", member -> escape(member.getName()))
                .add("Role", member -> lowerCaseName(member.getRole()))
                .add("Health", member -> lowerCaseName(member.getHealth()))
                .add("Lag", member -> member.getLag() < 0 ? "unknown" : member.getLag())
                .add("Autopilot", ClusterStatusPrinter::autopilot)
                .addIf(width == Width.WIDE, "Program", ClusterStatusPrinter::program)
                .addIf(width == Width.WIDE, "Commit", member -> escape(commit(member)))
                .addIf(width == Width.WIDE, "Priority", ClusterStatusPrinter::priority)
                .addIf(
                        clusterCa,
                        "Uses CA",
                        member -> member.hasClusterCa()
                                ? escape(member.getClusterCa().getActiveID())
                                : "unknown")
                .addIf(
                        clusterCa,
                        "Trusts CAs",
                        member -> member.hasClusterCa()
                                ? escape(String.join(",", trustedCaIds(member.getClusterCa())))
                                : "unknown")
                .add("Client Addrs", member -> escape(String.join(",", member.getClientURLsList())))
                .table(status.getMembersList());
        return Printable.of(status, out -> {
                    out.print(table.render(Table.Frame.ASCII));
                    out.line(summary(status));
                    status.getActivitiesList().forEach(activity -> out.line("- " + escape(activity)));
                    for (var member : status.getMembersList()) {
                        if (width == Width.WIDE && !member.getPriorityObstacle().isEmpty()) {
                            out.line(escape("- member " + member.getName() + " is preferred, but does not lead: "
                                    + member.getPriorityObstacle()));
                        }
                        var error = member.getClusterCa().getReloadError();
                        if (!error.isEmpty()) {
                            out.line(escape("- member " + member.getName() + " keeps its previous CAs: " + error));
                        }
                    }
                    for (var client : status.getClientCertificates().getCertificatesList()) {
                        if (status.getMembersList().stream()
                                .anyMatch(member ->
                                        member.getClusterCa().getRetiringID().equals(client.getCa()))) {
                            out.line(escape(
                                    "- client " + client.getName() + " still uses the old CA " + client.getCa()));
                        }
                    }
                })
                .withTable(table)
                .withJson(() -> json(status, width));
    }

    private static String autopilot(MemberStatus member) {
        return member.getHealth() == MemberStatus.Health.UNREACHABLE ? "unknown" : member.getAutopilot() ? "on" : "off";
    }

    private static String priority(MemberStatus member) {
        if (member.hasLeaderPriority()) {
            return String.valueOf(member.getLeaderPriority());
        }
        return member.getHealth() == MemberStatus.Health.UNREACHABLE ? "unknown" : "none";
    }

    /// Returns `cetera`, `etcd` or `unknown`.
    public static String program(MemberStatus member) {
        return member.getProgram() == MemberStatus.Program.UNRECOGNIZED
                ? "unknown"
                : lowerCaseName(member.getProgram());
    }

    /// Returns the commit of a Cetera member or `unknown`, and an empty string for etcd.
    public static String commit(MemberStatus member) {
        boolean isUnknown = member.getCommit().isEmpty() && member.getProgram() != MemberStatus.Program.ETCD;
        return isUnknown ? "unknown" : member.getCommit();
    }

    public static List<String> trustedCaIds(ClusterCaStatus ca) {
        return ca.getRetiringID().isEmpty() ? List.of(ca.getActiveID()) : List.of(ca.getActiveID(), ca.getRetiringID());
    }

    private static String summary(ClusterStatusResponse status) {
        var observer = "As seen by member " + Long.toHexString(status.getObserverID()) + ", the cluster ";
        int tolerance = status.getFailureTolerance();
        return status.getHasQuorum()
                ? observer + "has a quorum, and tolerates " + tolerance + (tolerance == 1 ? " failure." : " failures.")
                : observer + "has no quorum.";
    }

    /// Unlike etcdctl's formats, it keeps zero values and names the enum constants.
    private static String json(ClusterStatusResponse status, Width width) {
        var members = status.getMembersList().stream()
                .map(member -> json(member, width))
                .collect(Collectors.joining(",", "[", "]"));
        return new JsonPrinter()
                .open()
                .name("observer")
                .text(Long.toHexString(status.getObserverID()))
                .name("hasQuorum")
                .raw(status.getHasQuorum())
                .name("failureTolerance")
                .raw(status.getFailureTolerance())
                .name("members")
                .raw(members)
                .name("activities")
                .raw(jsonArray(status.getActivitiesList()))
                .close()
                .toString();
    }

    private static String json(MemberStatus member, Width width) {
        var json = new JsonPrinter()
                .open()
                .name("id")
                .text(Long.toHexString(member.getID()))
                .name("name")
                .text(member.getName())
                .name("role")
                .text(lowerCaseName(member.getRole()))
                .name("health")
                .text(lowerCaseName(member.getHealth()))
                .name("lag")
                .raw(member.getLag())
                .name("autopilot")
                .raw(member.getAutopilot())
                .name("clientURLs")
                .raw(jsonArray(member.getClientURLsList()));
        if (width == Width.WIDE) {
            json.name("program").text(program(member)).name("commit").text(commit(member));
            if (member.hasLeaderPriority()) {
                json.name("leaderPriority").raw(member.getLeaderPriority());
            }
            if (!member.getPriorityObstacle().isEmpty()) {
                json.name("priorityObstacle").text(member.getPriorityObstacle());
            }
        }
        if (member.getFaultsCount() > 0) {
            json.name("faults").raw(jsonArray(member.getFaultsList()));
        }
        if (member.hasClusterCa()) {
            json.name("clusterCA").raw(json(member.getClusterCa()));
        }
        return json.close().toString();
    }

    private static String json(ClusterCaStatus ca) {
        return new JsonPrinter()
                .open()
                .name("uses")
                .text(ca.getActiveID())
                .name("trusts")
                .raw(jsonArray(trustedCaIds(ca)))
                .name("expiry")
                .text(Instant.ofEpochSecond(ca.getExpiry()).toString())
                .name("reloadError")
                .text(ca.getReloadError())
                .close()
                .toString();
    }

    private static String jsonArray(List<String> values) {
        return values.stream()
                .map(value -> new JsonPrinter().text(value).toString())
                .collect(Collectors.joining(",", "[", "]"));
    }

    private static String lowerCaseName(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /// Members and clients choose their own names, which must not reach the terminal as control sequences.
    static String escape(String text) {
        return text.replaceAll("\\p{Cc}", ".");
    }
}
