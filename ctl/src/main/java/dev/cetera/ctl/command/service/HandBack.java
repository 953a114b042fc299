package dev.cetera.ctl.command.service;

import dev.cetera.ctl.command.service.Switch.Outcome;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.health.Endpoint;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.ctl.systemd.DropInDirectory;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The `service hand-back` command. Confined to the command's thread.
///
/// It must work when the member or the cluster has failed, so it goes on without what the cluster cannot give. It does
/// not go on after a mistake of the caller, such as a missing certificate, which would look the same.
final class HandBack {
    private final Move move;
    private final Progress progress;
    private final List<String> unverified = new ArrayList<>();

    private HandBack(Move move) {
        this.move = move;
        this.progress = move.progress();
    }

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var move = Move.open(session);
        var command = new HandBack(move);
        var process = move.process();
        if (process == null || process.isCetera()) {
            command.handBack(process);
        } else if (move.unfinished() != null || move.dropIn().exists()) {
            command.finishUnderEtcd(process);
        } else {
            move.verify(process);
        }
    }

    private CommandException needsManualSteps(String reason) {
        return Move.refusal(move.unit() + " " + reason + "; follow 'Move back by hand' in " + Move.MANUAL);
    }

    /// Completes a hand-back that has started etcd, or reverts a take-over that has not stopped it.
    private void finishUnderEtcd(MemberProcess process) throws CommandException, IOException, InterruptedException {
        progress.line("Plan: " + move.unit() + " runs etcd. Remove any drop-in, so that it keeps doing so.");
        if (!move.isConfirmed()) {
            return;
        }
        move.dropIn().disable();
        var record = move.unfinished();
        if (record == null) {
            move.dropIn().deleteDisabledCopy();
            move.verify(process);
            return;
        }
        var change = new Switch(move, record);
        if (move.state().isStopping()) {
            change.restart(process, MoveLease.notGranted());
        }
        finish(change, record, change.await(Program.ETCD));
    }

    private void handBack(@Nullable MemberProcess process) throws CommandException, IOException, InterruptedException {
        var etcd = EtcdProgram.at(coveredProgram());
        var files = MemberFiles.find(move.session().flags(), process, move.unfinished());
        if (process == null && Journal.recent(move.unit()).showsMissingData()) {
            throw Move.refusal("at its last start, " + move.unit() + " did not find its data, so etcd might create an"
                    + " empty cluster. Correct the unit's directories or mounts, start it, and repeat the command");
        }
        var health = move.check(files.clusterId());
        move.printPlan(
                "Plan: stop Cetera, check its data, and make " + move.unit() + " run etcd again.", etcd, files, health);
        requireCompatibleVersion(etcd, health);
        if (health.version() == null) {
            progress.line("The cluster version is unknown, so only that of the data is checked, after the stop.");
        }
        ForceNewClusterCheck.ofCetera(files, health);
        var voter = health.servingVoter().orElse(null);
        boolean runs = process != null && process.handle().isAlive();
        if (process != null && runs) {
            requireAccess(process, health, voter);
        }
        if (!move.session().flags().isTrue("yes")) {
            requireDispensable(process, files, health);
            if (!runs || voter == null) {
                progress.line("It goes on without the lease, because " + whyNoLease(runs) + ".");
            }
        }
        if (move.isConfirmed()) {
            var lease = runs && voter != null ? awaitLease(voter) : withoutLease(whyNoLease(runs));
            carryOut(etcd, files, runs && voter != null ? move.check(files.clusterId()) : health, lease);
        }
    }

    private Path coveredProgram() throws CommandException {
        var covered = DropIn.coveredProgram(move.state());
        var unfinished = move.unfinished();
        if (covered.isPresent() && move.dropIn().exists()) {
            return covered.get();
        }
        if (unfinished != null) {
            return unfinished.programPath();
        }
        throw needsManualSteps("does not run Cetera by its own copy of " + DropIn.NAME);
    }

    private static void requireCompatibleVersion(EtcdProgram etcd, ClusterHealth health) throws CommandException {
        var version = health.version();
        if (version != null && VersionPolicy.isTooNew(version, etcd.release())) {
            boolean canDowngrade = !VersionPolicy.isTooNew(Releases.OLDEST.withoutPatch(), etcd.release());
            throw Move.refusal("the cluster version " + version.shortText() + " is above etcd's release "
                    + etcd.release() + "; install etcd " + version.shortText() + " at " + etcd.path()
                    + (canDowngrade
                            ? ", or run 'ceteractl cluster downgrade "
                                    + etcd.release().shortText() + "'"
                            : ""));
        }
    }

    /// Fails if the caller's flags hide the state of a running member.
    private void requireAccess(MemberProcess process, ClusterHealth health, @Nullable Endpoint voter)
            throws CommandException, IOException {
        var url = move.endpointOf(process);
        for (var endpoint : health.endpoints()) {
            boolean isRejected = endpoint.state() == Endpoint.State.REJECTED
                    && endpoint.url().equals(url);
            if (isRejected || (endpoint.state() == Endpoint.State.DENIED && voter == null)) {
                throw Move.refusal("cannot examine the cluster: " + endpoint.failure());
            }
        }
        if (voter != null) {
            move.requireRootRole(voter);
        }
    }

    /// Fails if the member has diverged, or if a working quorum of three voters or more may need it.
    private void requireDispensable(@Nullable MemberProcess process, MemberFiles files, ClusterHealth health)
            throws CommandException {
        long id = files.memberId();
        if (health.endpointOf(id)
                .filter(own -> own.state() == Endpoint.State.DIVERGED)
                .isPresent()) {
            throw Move.refusal("the member has diverged, and etcd would serve its wrong data; replace the member");
        }
        var voters = health.voters();
        if (process == null
                || !process.handle().isAlive()
                || health.servingVoter().isEmpty()
                || voters.size() < ClusterHealth.MIN_REDUNDANT_VOTERS
                || voters.stream().noneMatch(voter -> voter.getID() == id)) {
            return;
        }
        var healthy = health.healthyVoters();
        long others = healthy.stream().filter(voter -> voter.getID() != id).count();
        // If the fault is this member's, its stop costs nothing.
        boolean isFaultless = others < healthy.size()
                && health.assessmentOf(id)
                        .filter(member -> member.getFaultsCount() == 0)
                        .isPresent();
        if (2 * others <= voters.size() || (health.toleratesNoFailure() && isFaultless)) {
            throw Move.refusal("the quorum needs this member: " + String.join("; ", health.voterProblems()));
        }
    }

    private static String whyNoLease(boolean runs) {
        return runs ? "no voter serves" : "the member is down";
    }

    private MoveLease awaitLease(Endpoint voter) throws CommandException, IOException, InterruptedException {
        try {
            return move.awaitLease(voter);
        } catch (RpcException e) {
            return withoutLease("the cluster does not grant it: " + e.getMessage());
        }
    }

    private MoveLease withoutLease(String reason) {
        progress.line("Going on without the lease, because " + reason + ".");
        unverified.add("that no other member is being moved");
        return MoveLease.notGranted();
    }

    private void carryOut(EtcdProgram etcd, MemberFiles files, ClusterHealth health, MoveLease lease)
            throws CommandException, IOException, InterruptedException {
        var state = move.unit().state();
        var process = MemberProcess.find(state).orElse(null);
        requireCompatibleVersion(etcd, health);
        requireDispensable(process, files, health);
        lease.requireTimeToStop();
        if (health.servingVoter().isEmpty()) {
            unverified.add("that the cluster had a quorum, and its revision before the stop");
        }
        var record = move.newRecord(etcd, files, health);
        var change = new Switch(move, record);
        boolean wasStopped = state.isStopped() && move.unfinished() == null;
        if (!wasStopped) {
            change.begin();
            progress.line("Stopping Cetera.");
            stop(change, process, lease);
        }
        var objections = change.examine(etcd);
        if (!objections.isEmpty()) {
            var reason = "etcd must not start: " + String.join("; ", objections);
            throw wasStopped ? Move.refusal(reason) : restoreCetera(change, reason);
        }
        change.begin();
        finish(change, record, change.start(Program.ETCD));
    }

    private void stop(Switch change, @Nullable MemberProcess process, MoveLease lease)
            throws CommandException, IOException, InterruptedException {
        try {
            change.stop(process, lease);
        } catch (CommandException e) {
            if (move.unfinished() == null && process != null && process.handle().isAlive()) {
                MoveRecord.delete(DropInDirectory.of(move.unit()));
            }
            throw e;
        }
    }

    private void finish(Switch change, MoveRecord record, Outcome outcome)
            throws CommandException, IOException, InterruptedException {
        if (outcome == Outcome.EXITED) {
            var _ = change.printReason(Program.ETCD);
            throw restoreCetera(change, "etcd has exited at its start. Remove any setting that only Cetera has");
        }
        if (outcome == Outcome.OTHER_PROGRAM) {
            move.dropIn().install(record.programPath());
            var _ = change.end(change.await(Program.CETERA));
            throw needsManualSteps("starts Cetera also without its " + DropIn.NAME);
        }
        var dependentsFailure = change.end(outcome);
        if (outcome == Outcome.SERVES) {
            var health = change.verifier().awaitCluster(cluster -> newProblems(cluster, record));
            progress.line(move.unit() + " runs etcd. Member " + health.describe(record.memberId())
                    + " serves revision " + health.revision()
                    + (health.voterProblems().isEmpty() ? ", and all voters are healthy." : "."));
            health.voterProblems().forEach(problem -> unverified.add("that all voters are healthy: " + problem));
        } else {
            progress.line(move.unit() + " runs etcd on " + record.dataDir() + ".");
            unverified.add("that the member serves: " + change.verifier().lastProblem());
        }
        unverified.forEach(claim -> progress.line("Not verified: " + claim + "."));
        if (!dependentsFailure.isEmpty()) {
            throw Move.failure(dependentsFailure);
        }
    }

    /// Returns the problems of this member, and of the voters that were healthy before the stop.
    private static List<String> newProblems(ClusterHealth health, MoveRecord record) {
        var problems = new ArrayList<String>();
        health.whyNotServing(record.memberId()).ifPresent(problems::add);
        health.voters().stream()
                .filter(voter -> record.servingMembers().contains(voter.getID()))
                .forEach(voter -> health.problemOf(voter).ifPresent(problems::add));
        return problems;
    }

    /// Starts Cetera again, and returns the command's failure.
    private CommandException restoreCetera(Switch change, String reason)
            throws CommandException, IOException, InterruptedException {
        var outcome = change.start(Program.CETERA);
        if (outcome == Outcome.EXITED) {
            var _ = change.printReason(Program.CETERA);
            return Move.failure(reason + ". The member is down, because Cetera has exited too");
        }
        var _ = change.end(outcome);
        return Move.failure(reason + ". Cetera runs again");
    }
}
