package dev.cetera.ctl.command.storage;

import static dev.cetera.ctl.command.storage.BackupVerify.pluralize;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.backup.SegmentHeader;
import dev.cetera.ctl.backup.revert.LivePrefix;
import dev.cetera.ctl.backup.revert.RevertPlan;
import dev.cetera.ctl.backup.revert.Reverter;
import dev.cetera.ctl.backup.revert.Step;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/// The `backup revert` command: it plans, shows the plan, asks, and applies. Confined to the thread that runs it.
final class BackupRevert {
    private final Session session;
    private final ByteString prefix;
    private final LivePrefix cluster;

    private BackupRevert(Session session, ByteString prefix) throws CommandException, IOException {
        this.session = session;
        this.prefix = prefix;
        var rpc = session.connect(session.target().withMaxMessageBytes(LivePrefix.MAX_RESPONSE_BYTES));
        this.cluster = new LivePrefix(rpc, session.timeout(), prefix, session::log);
    }

    static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        var prefix = Session.bytes(flags.rawText("prefix"));
        session.require(session.args().isEmpty(), "backup revert takes no arguments; name the keys with --prefix");
        session.require(!prefix.isEmpty(), "backup revert requires a --prefix that is not empty");
        // A snapshot is a moment of its own, so only the other sources need one.
        boolean mayBeSnapshot = flags.isSet("from") && !Files.isDirectory(Path.of(flags.text("from")));
        var restoreTarget = mayBeSnapshot && !flags.isSet("to-revision")
                ? RestoreTarget.orLatest(session, 0)
                : RestoreTarget.of(session);
        session.require(
                flags.isSet("from") || (restoreTarget.time() == null && restoreTarget.chain() == 0),
                "--to-time and --chain require --from; a cluster's own history has only revisions");
        PlanPrompt.requireSimpleFormat(session);
        try {
            new BackupRevert(session, prefix).revert(restoreTarget);
        } catch (BackupException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }

    private void revert(RestoreTarget restoreTarget) throws CommandException, IOException {
        try (var plan = new RevertPlan(cluster, session.terminal().temporaryDirectory())) {
            long revision = session.flags().isSet("from") ? readSource(plan) : readHistory(restoreTarget, plan);
            plan.compare();
            if (plan.hasNoKeys()) {
                session.warn("Warning: no key starts with " + GoStrconv.quote(prefix) + ", at revision " + revision
                        + " or now; check the prefix");
            }
            plan.forEach(step -> session.println(describe(step)));
            long creates = plan.count(Step.Action.CREATE);
            long changes = plan.count(Step.Action.CHANGE);
            long deletes = plan.count(Step.Action.DELETE);
            session.println("Reverting " + GoStrconv.quote(prefix) + " to revision " + revision + ": " + creates
                    + " to create, " + changes + " to change, " + deletes + " to delete, "
                    + plan.count(Step.Action.SKIP) + " skipped.");
            if (plan.leasedDeletes() > 0) {
                session.warn("Warning: this deletes " + pluralize(plan.leasedDeletes(), "key", "s")
                        + " with a lease, such as the lock or registration of a running process");
            }
            if (session.flags().isTrue("dry-run")) {
                return;
            }
            long skipped = plan.count(Step.Action.SKIP);
            if (creates + changes + deletes > 0) {
                PlanPrompt.confirm(session, "Apply these changes?");
                skipped += apply(plan);
            }
            if (skipped > 0 && !session.flags().isTrue("allow-skipped")) {
                throw new CommandException(
                        ExitCode.ERROR,
                        pluralize(skipped, "key", "s")
                                + " not reverted because of an ended lease; --allow-skipped accepts that");
            }
        }
    }

    private long readSource(RevertPlan plan) throws CommandException, IOException {
        var source = PastSource.open(session, 0);
        var point = source.point();
        if (point.isPresent()) {
            var _ = RestoreTarget.of(session);
            describeBackup(point.get());
        } else if (!isOfThisCluster(source)) {
            acceptOtherCluster();
            plan.distrustLeases();
        }
        source.forEachKey(prefix, RangeEnds.prefixEnd(prefix), plan::addPast);
        return source.revision();
    }

    private boolean isOfThisCluster(PastSource snapshot) throws CommandException, IOException {
        var members = session.callIdempotent(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
        var ids = members.getMembersList().stream().map(Member::getID).toList();
        long revision = cluster.revision();
        return snapshot.read(history -> history.canBeOf(ids, revision));
    }

    private void acceptOtherCluster() throws CommandException {
        var doubt = session.flags().text("from")
                + " seems to be of another cluster: it lists none of the members, or has a later revision";
        if (!session.flags().isTrue("allow-other-cluster") && !session.flags().isTrue("dry-run")) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT, doubt + "; read the plan with --dry-run, then add --allow-other-cluster");
        }
        session.warn("Warning: " + doubt + "; its leases count as ended");
    }

    private void describeBackup(RestorePoint point) {
        long liveClusterId = cluster.clusterId();
        long recordedClusterId =
                point.chain().header().map(SegmentHeader::clusterId).orElse(liveClusterId);
        if (recordedClusterId != liveClusterId) {
            session.warn("Warning: the backup is of cluster " + Long.toHexString(recordedClusterId)
                    + ", and the endpoints belong to cluster " + Long.toHexString(liveClusterId));
        }
        if (point.completeAt() != null) {
            session.println("Changes made after " + point.completeAt() + " may be reverted too.");
        }
    }

    private long readHistory(RestoreTarget restoreTarget, RevertPlan plan) throws IOException {
        try {
            cluster.scan(restoreTarget.revision(), plan::addPast);
            return restoreTarget.revision();
        } catch (RpcException e) {
            if (Refusal.COMPACTED.text().equals(e.getMessage())) {
                throw new BackupException("the cluster has compacted revision " + restoreTarget.revision()
                        + "; name a backup with --from");
            }
            throw e;
        }
    }

    /// Returns the number of keys whose lease has ended since the plan.
    private long apply(RevertPlan plan) throws CommandException, IOException {
        var reverter = new Reverter(cluster, (step, obstacle) -> session.println(describe(step, obstacle)));
        try {
            reverter.apply(plan);
        } catch (RpcException e) {
            throw new CommandException(
                    ExitCode.ERROR,
                    e.getMessage() + "; at least " + pluralize(reverter.reverted(), "key", "s")
                            + " reverted; repeat the command to continue");
        }
        session.println("Reverted " + pluralize(reverter.reverted(), "key", "s") + ".");
        if (reverter.failed() > 0) {
            throw new CommandException(ExitCode.ERROR, pluralize(reverter.failed(), "key", "s") + " not reverted");
        }
        return reverter.skipped();
    }

    private static String describe(Step step) {
        return step.action() == Step.Action.SKIP
                ? describe(step, Reverter.Obstacle.LEASE_ENDED)
                : step.action().name().toLowerCase(Locale.ROOT) + " "
                        + GoStrconv.quote(step.past().getKey());
    }

    private static String describe(Step step, Reverter.Obstacle obstacle) {
        var key = GoStrconv.quote(step.past().getKey());
        return switch (obstacle) {
            case CHANGED -> "conflict " + key + ": changed meanwhile, and left as it is";
            case LEASE_ENDED ->
                "skip " + key + ": lease " + Long.toHexString(step.past().getLease()) + " has ended";
            case TOO_LARGE ->
                "fail " + key
                        + ": exceeds the cluster's request limit; raise --max-request-bytes, or read the value from a member that 'backup restore' creates";
        };
    }
}
