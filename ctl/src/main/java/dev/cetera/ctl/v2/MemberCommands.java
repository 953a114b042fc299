package dev.cetera.ctl.v2;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.ctl.line.Command;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The commands on `/v2/members`. Stateless.
final class MemberCommands {
    private static final String PATH = "/v2/members";

    static final Command<V2Session> GROUP = Command.group(
            "member",
            "list and change the members",
            List.of(),
            List.of(
                    Command.of("list", "list the members", MemberCommands::print),
                    Command.of("add <name> <peerURL>", "add a member", MemberCommands::add),
                    Command.of("remove <memberID>", "remove a member", MemberCommands::remove),
                    Command.of("update <memberID> <peerURLs>", "change a member's peer URLs", MemberCommands::update)));

    /// A member that has not started has neither a name nor client URLs.
    record Member(String id, String name, List<String> peerURLs, List<String> clientURLs) {
        Member {
            id = Objects.requireNonNullElse(id, "");
            name = Objects.requireNonNullElse(name, "");
            peerURLs = V2Response.orEmpty(peerURLs);
            clientURLs = V2Response.orEmpty(clientURLs);
        }
    }

    record Members(@Nullable List<Member> members) {}

    private MemberCommands() {}

    static List<Member> list(V2Client client) throws IOException, InterruptedException {
        var response = client.send(V2Request.of("GET", PATH)).expect(200);
        return V2Response.orEmpty(response.json(Members.class).members());
    }

    private static void print(V2Session session) throws IOException, InterruptedException {
        session.requireNoArguments();
        var members = list(session.client());
        Member leader;
        try {
            leader = session.send(V2Request.of("GET", PATH + "/leader"))
                    .expect(200)
                    .json(Member.class);
        } catch (IOException e) {
            throw new IOException("Failed to get leader:  " + e.getMessage(), e);
        }
        for (var member : members) {
            var peerUrls = "peerURLs=" + String.join(",", member.peerURLs());
            session.println(
                    member.name().isEmpty()
                            ? member.id() + "[unstarted]: " + peerUrls
                            : member.id() + ": name=" + member.name() + " " + peerUrls + " clientURLs="
                                    + String.join(",", member.clientURLs()) + " isLeader="
                                    + member.id().equals(leader.id()));
        }
    }

    private static void add(V2Session session) throws IOException, InterruptedException {
        var arguments = session.arguments(2, "Provide a name and a single member peerURL");
        var name = arguments.getFirst();
        var request = V2Request.of("POST", PATH).withJson(peerUrls(List.of(arguments.getLast())));
        var id = session.send(request).expect(201).json(Member.class).id();
        session.println("Added member named " + name + " with ID " + id + " to cluster");
        var cluster = list(session.client()).stream()
                .flatMap(member -> member.peerURLs().stream()
                        .map(url -> (member.id().equals(id) ? name : member.name()) + "=" + url))
                .collect(Collectors.joining(","));
        session.println("\nETCD_NAME=" + GoStrconv.quote(name));
        session.println("ETCD_INITIAL_CLUSTER=" + GoStrconv.quote(cluster));
        session.println("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
    }

    private static void remove(V2Session session) throws IOException, InterruptedException {
        var id = session.arguments(1, "Provide a single member ID").getFirst();
        var client = session.client();
        List<Member> members;
        try {
            members = list(client);
        } catch (IOException e) {
            throw new IOException("Error while verifying ID against known members: " + e.getMessage(), e);
        }
        if (members.stream().noneMatch(member -> member.id().equals(id))) {
            var hints = members.stream()
                    .filter(member -> member.name().equals(id))
                    .map(member -> "Found a member named " + id + "; if this is correct, please use its ID, eg:\n"
                            + "\tetcdctl member remove " + member.id() + "\n\n")
                    .collect(Collectors.joining());
            throw new IOException(hints + "Couldn't find a member in the cluster with an ID of " + id + ".");
        }
        try {
            var _ = client.send(V2Request.of("DELETE", V2Request.resource(PATH, id)))
                    .expect(204, 410);
        } catch (IOException e) {
            throw new IOException("Received an error trying to remove member " + id + ": " + e.getMessage(), e);
        }
        session.println("Removed member " + id + " from cluster");
    }

    private static void update(V2Session session) throws IOException, InterruptedException {
        var arguments = session.arguments(
                2,
                "Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)");
        var id = arguments.getFirst();
        var urls = peerUrls(List.of(arguments.getLast().split(",", -1)));
        var _ = session.send(V2Request.of("PUT", V2Request.resource(PATH, id)).withJson(urls))
                .expect(204);
        session.println("Updated member with ID " + id + " in cluster");
    }

    private static Map<String, List<String>> peerUrls(List<String> urls) throws IOException {
        try {
            return Map.of("peerURLs", PeerUrls.parse(urls));
        } catch (BadClusterException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
