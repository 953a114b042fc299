package dev.cetera.ctl.command.cluster;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.doctor.SplitClusterCheck;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.health.Endpoint;
import dev.cetera.ctl.health.HealthQuery;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The `cluster check` command. Immutable.
///
/// A member that lacks its settings serves an empty cluster, which can have the same cluster ID. The revision and the
/// number of members tell the two apart.
///
/// @param minRevision 0 for any
/// @param memberCount 0 for any
record ClusterCheckCommand(ClusterHealth health, long minRevision, long memberCount) {
    private static final long EMPTY_REVISION = 1;

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var flags = session.flags();
        session.require(session.args().isEmpty(), "cluster check takes no arguments");
        session.require(
                !flags.isSet("revision") || flags.number("revision") > EMPTY_REVISION,
                "--revision must be above 1, the revision of an empty cluster; put a key, and note the revision again");
        session.require(!flags.isSet("members") || flags.number("members") > 0, "--members must be positive");
        var health = HealthQuery.run(session.target(), session.timeout(), 0);
        var command = new ClusterCheckCommand(health, flags.number("revision"), flags.number("members"));
        var problems = command.problems(session.target().endpoints());
        session.print(new Printable(
                out -> command.lines(problems).forEach(out::line), null, null, () -> command.json(problems), null));
        if (!problems.isEmpty()) {
            throw new CommandException(ExitCode.ERROR, "the check has failed");
        }
    }

    private List<String> problems(List<String> givenUrls) {
        var voterProblems = health.voterProblems();
        var problems = new ArrayList<String>();
        health.endpoints().stream()
                .filter(endpoint -> givenUrls.contains(endpoint.url()))
                .flatMap(endpoint -> problemOf(endpoint).stream())
                .filter(problem -> voterProblems.stream().noneMatch(other -> other.contains(problem)))
                .forEach(problems::add);
        problems.addAll(voterProblems);
        problems.addAll(duplicates());
        return problems;
    }

    private List<String> duplicates() {
        var endpoints = health.endpoints();
        var duplicates = new ArrayList<String>();
        for (int i = 0; i < endpoints.size(); i++) {
            var endpoint = endpoints.get(i);
            endpoints.subList(0, i).stream()
                    .filter(other -> other.clusterId() == endpoint.clusterId()
                            && other.memberId() == endpoint.memberId()
                            && SplitClusterCheck.areTwoProcesses(other.memberId(), other.members(), endpoint.members()))
                    .findFirst()
                    .ifPresent(other -> duplicates.add(
                            SplitClusterCheck.describeTwoProcesses(other.memberId(), other.url(), endpoint.url())));
        }
        return duplicates;
    }

    private Optional<String> problemOf(Endpoint endpoint) {
        if (!endpoint.serves()) {
            return Optional.of(endpoint.failure());
        }
        int listed = (endpoint.members().isEmpty() ? health.members() : endpoint.members()).size();
        String problem;
        if (endpoint.isOutside(health.clusterId())) {
            problem = "it belongs to another cluster than the other endpoints";
        } else if (endpoint.revision() < minRevision) {
            problem = "its revision is " + endpoint.revision() + ", below " + minRevision;
        } else if (memberCount > 0 && listed > 0 && listed != memberCount) {
            problem = "its number of members is " + listed + ", not " + memberCount;
        } else {
            return Optional.empty();
        }
        return Optional.of(endpoint.url() + ": " + problem);
    }

    private List<String> lines(List<String> problems) {
        var lines = new ArrayList<String>();
        lines.add("revision: " + textIfKnown(health.revision()));
        lines.add("members: " + textIfKnown(health.members().size()));
        problems.forEach(problem -> lines.add("problem: " + FindingsPrinter.escape(problem)));
        if (problems.isEmpty()) {
            lines.add("passed");
        }
        return lines;
    }

    private static String textIfKnown(long value) {
        return value == 0 ? "unknown" : Long.toString(value);
    }

    private String json(List<String> problems) {
        var json = new JsonObject();
        json.addProperty("passed", problems.isEmpty());
        json.addProperty("revision", health.revision());
        json.addProperty("members", health.members().size());
        var array = new JsonArray();
        problems.forEach(array::add);
        json.add("problems", array);
        return json.toString();
    }
}
