package dev.cetera.ctl.command.cluster;

import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.ClusterPrinter;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The `member` commands, which list and change the cluster's membership.
public final class MemberCommands {
    public static final Command<Session> MEMBER = Command.group(
            "member <subcommand>",
            "Manages the members of the cluster",
            List.of(),
            List.of(
                    Command.of(
                            "add <memberName> [options]",
                            "Registers a new member with the cluster",
                            MemberCommands::add,
                            Flag.text("peer-urls", "", "the new member's peer URLs, separated by commas"),
                            Flag.bool("learner", false, "add the member as a non-voting learner")),
                    Command.of(
                            "remove <memberID>",
                            "Removes a member permanently, given its ID or name",
                            MemberCommands::remove),
                    Command.of(
                            "update <memberID> [options]",
                            "Changes a member's peer URLs, given its ID or name",
                            MemberCommands::update,
                            Flag.text("peer-urls", "", "the member's new peer URLs, separated by commas")),
                    Command.<Session>of(
                                    "promote <memberID>",
                                    "Makes a learner a voting member, given its ID or name",
                                    MemberCommands::promote)
                            .withDescription("""
                                    Makes a non-voting learner a voting member of the cluster.
                                    """),
                    Command.<Session>of(
                                    "list",
                                    "Shows the members and their URLs",
                                    MemberCommands::list,
                                    Flag.text(
                                            "consistency",
                                            "",
                                            "l (linearizable) or s (serializable); l by default, and s up to --output-release=3.4"))
                            .withDescription("""
                                    The simple output format is one line per member, with comma-separated fields:
                                    ID, status, name, peer URLs, client URLs.
                                    """)));

    private MemberCommands() {}

    private static void add(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "member name not provided.");
        var urls = peerUrls(session);
        try {
            var _ = PeerUrls.parse(urls);
        } catch (BadClusterException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        var request = MemberAddRequest.newBuilder()
                .addAllPeerURLs(urls)
                .setIsLearner(session.flags().isTrue("learner"))
                .build();
        var response = session.callOnce(ClusterGrpc.getMemberAddMethod(), request);
        session.print(ClusterPrinter.memberAdd(response, session.out()));
        if (session.format() == Format.SIMPLE) {
            printStartupEnvironment(session, response);
        }
    }

    /// Prints the environment variables with which to start the new member.
    private static void printStartupEnvironment(Session session, MemberAddResponse response) {
        var name = session.arg(0);
        var cluster = new ArrayList<String>();
        for (var member : response.getMembersList()) {
            var memberName = member.getID() == response.getMember().getID() ? name : member.getName();
            member.getPeerURLsList().forEach(url -> cluster.add(memberName + "=" + url));
        }
        session.println("");
        session.println("ETCD_NAME=" + GoStrconv.quote(name));
        session.println("ETCD_INITIAL_CLUSTER=" + GoStrconv.quote(String.join(",", cluster)));
        session.println("ETCD_INITIAL_ADVERTISE_PEER_URLS="
                + GoStrconv.quote(session.flags().text("peer-urls")));
        session.println("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
    }

    private static void remove(Session session) throws CommandException, IOException {
        long id = memberId(session);
        var request = MemberRemoveRequest.newBuilder().setID(id).build();
        session.print(ClusterPrinter.memberRemove(
                id, session.callOnce(ClusterGrpc.getMemberRemoveMethod(), request), session.out()));
    }

    private static void update(Session session) throws CommandException, IOException {
        long id = memberId(session);
        var request = MemberUpdateRequest.newBuilder()
                .setID(id)
                .addAllPeerURLs(peerUrls(session))
                .build();
        session.print(ClusterPrinter.memberUpdate(
                id, session.callOnce(ClusterGrpc.getMemberUpdateMethod(), request), session.out()));
    }

    /// Promotes a learner. Clusters before 3.4 have no learners and respond with `Unimplemented`.
    private static void promote(Session session) throws CommandException, IOException {
        long id = memberId(session);
        var request = MemberPromoteRequest.newBuilder().setID(id).build();
        session.print(ClusterPrinter.memberPromote(
                id, session.callOnce(ClusterGrpc.getMemberPromoteMethod(), request), session.out()));
    }

    private static void list(Session session) throws CommandException, IOException {
        SurplusArguments.reject(session.line(), 0);
        var consistency = session.flags().text("consistency");
        boolean linearizable = consistency.isEmpty()
                ? session.has(Feature.CTL_LINEARIZABLE_MEMBER_LIST)
                : !Session.isSerializable(consistency);
        var response = session.callIdempotent(
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.newBuilder().setLinearizable(linearizable).build());
        session.print(ClusterPrinter.members(response, session.out()));
        var learners =
                response.getMembersList().stream().filter(Member::getIsLearner).toList();
        boolean humanReadable = session.format() == Format.SIMPLE || session.format() == Format.TABLE;
        if (!learners.isEmpty() && humanReadable && !session.has(Feature.CTL_LEARNER_COLUMNS)) {
            // Printed to standard error, because scripts parse the columns on standard output.
            session.warn("Learners, which do not vote: " + MemberArgument.describe(learners));
        }
    }

    private static List<String> peerUrls(Session session) throws CommandException {
        var urls = session.flags().text("peer-urls");
        session.require(!urls.isEmpty(), "member peer urls not provided.");
        return Arrays.asList(urls.split(",", -1));
    }

    private static long memberId(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "member ID is not provided");
        return MemberArgument.resolve(session, session.arg(0));
    }
}
