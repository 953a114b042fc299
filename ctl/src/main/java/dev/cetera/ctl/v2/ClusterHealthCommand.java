package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.v2.MemberCommands.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `cluster-health`: lists the members once, then requests `/health` from each. Stateless.
final class ClusterHealthCommand {
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    static final Command<V2Session> COMMAND = Command.of(
            "cluster-health",
            "check the health of every member",
            ClusterHealthCommand::run,
            Flag.bool("forever", false, "repeat every 10 seconds until interrupted")
                    .withShorthand("f"));

    /// Gson reads both `"true"` and `true` into the string.
    record Health(@Nullable String health) {}

    private ClusterHealthCommand() {}

    private static void run(V2Session session) throws IOException, InterruptedException, CommandException {
        session.rejectSurplusArguments(0);
        var client = session.clientWithoutSync();
        List<Member> members;
        try {
            members = MemberCommands.list(client);
        } catch (IOException e) {
            session.println("cluster may be unhealthy: failed to list members");
            throw ExitException.error(ExitException.SERVER_ERROR, e);
        }
        if (session.flags().isTrue("forever")) {
            session.untilSignal(() -> {
                while (true) {
                    var _ = checkAll(session, members);
                    session.println("\nnext check after 10 second...\n");
                    session.flush();
                    Thread.sleep(INTERVAL);
                }
            });
        } else if (!checkAll(session, members)) {
            throw new ExitException(ExitException.NOT_HEALTHY, "");
        }
    }

    private static boolean checkAll(V2Session session, List<Member> members)
            throws IOException, InterruptedException, CommandException {
        int healthy = 0;
        for (var member : members) {
            healthy += check(session, member) ? 1 : 0;
            session.flush();
        }
        boolean allHealthy = healthy == members.size();
        session.println("cluster is " + (allHealthy ? "healthy" : healthy == 0 ? "unavailable" : "degraded"));
        return allHealthy;
    }

    private static boolean check(V2Session session, Member member) throws IOException, InterruptedException {
        var client = session.client();
        var subject = "member " + member.id();
        for (var url : member.clientURLs()) {
            try {
                var response = client.probe(url, V2Request.of("GET", "/health"));
                boolean healthy = "true".equals(response.json(Health.class).health());
                var state = healthy ? "healthy" : "unhealthy";
                session.println(subject + " is " + state + ": got " + state + " result from " + url);
                return healthy;
            } catch (IOException e) {
                session.println("failed to check the health of " + subject + " on " + url + ": Get " + url + "/health: "
                        + e.getMessage());
            }
        }
        session.println(subject + " is unreachable: "
                + (member.clientURLs().isEmpty()
                        ? "no available published client urls"
                        : "[" + String.join(" ", member.clientURLs()) + "] are all unreachable"));
        return false;
    }
}
