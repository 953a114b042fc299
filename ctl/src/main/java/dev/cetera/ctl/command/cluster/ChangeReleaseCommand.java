package dev.cetera.ctl.command.cluster;

import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.MemberRelease;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.doctor.Severity;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/// The action of `cluster upgrade` and `cluster downgrade`. The members derive each step from the cluster's state, so
/// this only repeats one request and prints progress; it may be killed and run again at any time.
///
/// Confined to the session's thread.
final class ChangeReleaseCommand {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final Session session;
    private final Version target;
    private final ChangeReleaseRequest request;
    private String lastProgress = "";

    private ChangeReleaseCommand(Session session, Version target, boolean downgrade) {
        this.session = session;
        this.target = target;
        this.request = ChangeReleaseRequest.newBuilder()
                .setTarget(target.shortText())
                .setDowngrade(downgrade)
                .build();
    }

    static void run(Session session, boolean downgrade) throws CommandException, IOException, InterruptedException {
        var expected = "expected " + Releases.OLDEST.shortText() + " to " + Releases.NEWEST.shortText() + ", or latest";
        session.require(session.args().size() == 1, "exactly one release is needed: " + expected);
        var target = Releases.byName(session.arg(0));
        if (target == null) {
            throw CommandException.badArguments(
                    "unsupported release " + GoStrconv.quote(session.arg(0)) + ": " + expected);
        }
        session.require(!session.flags().duration("timeout").isNegative(), "--timeout must not be negative");
        if (session.format() != Format.SIMPLE) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, session.format().flag() + " not supported as output format");
        }
        new ChangeReleaseCommand(session, target, downgrade).run();
    }

    private void run() throws CommandException, IOException, InterruptedException {
        var findings = Doctor.examine(session, target).stream()
                .filter(finding -> finding.severity() != Severity.INFO)
                .toList();
        FindingsPrinter.lines(findings).forEach(session::println);
        if (Severity.highest(findings) == Severity.UNSAFE) {
            throw rejectionError(List.of("the doctor's findings above make it unsafe"));
        }
        var client = new ReleaseClient(session);
        var plan = plan(client);
        if (!session.flags().isTrue("dry-run")) {
            if (!plan.getComplete()) {
                execute(client);
            }
            print("The cluster presents release " + target.shortText() + ".");
        }
    }

    private ChangeReleaseResponse plan(ReleaseClient client) throws CommandException, IOException {
        ChangeReleaseResponse plan;
        try {
            plan = client.change(request.toBuilder().setDryRun(true).build());
        } catch (ReleaseClient.UnavailableException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        if (plan.getObstaclesCount() > 0) {
            throw rejectionError(plan.getObstaclesList());
        }
        var unresponsive = plan.getMembersList().stream()
                .filter(member -> member.getRelease().isEmpty())
                .map(ChangeReleaseCommand::describePending)
                .toList();
        if (!unresponsive.isEmpty()) {
            throw rejectionError(unresponsive);
        }
        printPlan(plan);
        return plan;
    }

    private CommandException rejectionError(List<String> reasons) {
        return new CommandException(
                ExitCode.ERROR,
                FindingsPrinter.escape("cannot change the release to " + target.shortText()
                        + ", and nothing was changed: " + String.join("; ", reasons)));
    }

    private void printPlan(ChangeReleaseResponse plan) throws CommandException, IOException {
        print("Cluster version " + plan.getClusterVersion() + ", target " + target.shortText() + ".");
        for (var member : plan.getMembersList()) {
            print("  " + member.getName() + ": "
                    + (member.getFollowsCluster()
                            ? "Cetera as " + member.getRelease() + ", changes online"
                            : "etcd " + member.getRelease() + ", changes only by a restart"));
        }
        plan.getWarningsList().forEach(warning -> print("Warning: " + warning + "."));
        if (mayLockOutClients(plan)) {
            print("Warning: from 3.4 on, a member with --trusted-ca-file requires a certificate from every client,"
                    + (!session.target().encryption().hasCertificate()
                            ? " and this command has none."
                            : " which must be from that CA and valid for client authentication."));
        }
        if (session.flags().isTrue("dry-run")) {
            var next = plan.getStep().isEmpty() ? describeWait(plan) : plan.getStep();
            print(plan.getComplete() ? "Nothing to do." : "Next step: " + next + ". Nothing was changed.");
        }
    }

    private boolean mayLockOutClients(ChangeReleaseResponse plan) throws CommandException, IOException {
        var encryption = session.target().encryption();
        return Feature.TRUSTED_CA_REQUIRES_CERTS.in(target)
                && !Feature.TRUSTED_CA_REQUIRES_CERTS.in(Releases.byName(plan.getClusterVersion()))
                && (encryption.mode() == Target.TlsMode.UNLESS_HTTP
                        || session.target().endpoints().stream().anyMatch(url -> url.startsWith("https:")));
    }

    private void execute(ReleaseClient client) throws CommandException, InterruptedException {
        var timeout = session.flags().duration("timeout");
        long startNanos = System.nanoTime();
        while (!advance(client)) {
            if (!timeout.isZero() && System.nanoTime() - startNanos > timeout.toNanos()) {
                throw new CommandException(
                        ExitCode.ERROR,
                        "the change to " + target.shortText() + " is not complete; run the command again to continue");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /// Returns whether the change is complete.
    private boolean advance(ReleaseClient client) throws CommandException {
        ChangeReleaseResponse response;
        try {
            response = client.change(request);
        } catch (ReleaseClient.UnavailableException e) {
            printProgress("wait for a Cetera member to respond (" + e.getMessage() + ")");
            return false;
        }
        if (response.getObstaclesCount() > 0) {
            throw new CommandException(
                    ExitCode.ERROR,
                    FindingsPrinter.escape("stopped at cluster version " + response.getClusterVersion() + ": "
                            + String.join("; ", response.getObstaclesList())));
        }
        if (!response.getComplete()) {
            printProgress(response.getStep().isEmpty() ? describeWait(response) : response.getStep());
        }
        return response.getComplete();
    }

    private static String describeWait(ChangeReleaseResponse response) {
        var members = response.getMembersList().stream()
                .filter(member -> !member.getPending().isEmpty())
                .map(ChangeReleaseCommand::describePending)
                .collect(Collectors.joining("; "));
        return members.isEmpty()
                ? "wait for the leader to change the cluster version"
                : "wait at cluster version " + response.getClusterVersion() + ": " + members;
    }

    private static String describePending(MemberRelease member) {
        return "member " + member.getName() + " " + member.getPending();
    }

    private void printProgress(String step) {
        if (!step.equals(lastProgress)) {
            lastProgress = step;
            print("Step: " + step + ".");
        }
    }

    /// Prints a line, escaped because member names are user input.
    private void print(String line) {
        session.println(FindingsPrinter.escape(line));
        session.terminal().out().flush();
    }
}
