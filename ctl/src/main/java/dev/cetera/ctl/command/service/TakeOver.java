package dev.cetera.ctl.command.service;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.ctl.command.service.Switch.Outcome;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.doctor.ConnectionFlags;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.doctor.Severity;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.health.Endpoint;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.ctl.systemd.DropInDirectory;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// The `service take-over` command. Confined to the command's thread.
record TakeOver(Move move, Session session, Progress progress) {
    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var move = Move.open(session);
        var command = new TakeOver(move, session, move.progress());
        var process = move.process();
        var unfinished = move.unfinished();
        boolean runsEtcd = process != null && !process.isCetera();
        if (unfinished != null && (!runsEtcd || move.state().isStopping())) {
            command.resume(unfinished);
        } else if (process == null) {
            throw Move.refusal("no process of " + move.unit() + " has a member's files open; the unit is "
                    + move.state().describe() + ". If it runs etcd in a container, see " + Move.MANUAL);
        } else if (runsEtcd) {
            command.takeOver(process);
        } else {
            move.verify(process);
        }
    }

    private void takeOver(MemberProcess process) throws CommandException, IOException, InterruptedException {
        var program = process.program();
        if (!program.isAt(program.path())) {
            throw Move.refusal("etcd's process does not run the host's file " + program.path() + ". If that file was"
                    + " replaced, restart the unit first. For a container, see " + Move.MANUAL);
        }
        DropIn.requireInstallable(program.path());
        var etcd = EtcdProgram.at(program.path());
        var files = MemberFiles.find(session.flags(), process, null);
        var endpoint = move.endpointOf(process);
        if (endpoint == null) {
            throw Move.refusal("etcd's process does not listen for clients");
        }
        var health = move.check(files.clusterId());
        var voter = health.servingVoter().orElse(null);
        if (voter == null) {
            throw unhealthy(health, files);
        }
        move.requireRootRole(voter);
        printPlan(process, etcd, files, health);
        requireConfirmedCommands();
        ForceNewClusterCheck.ofEtcd(process, health);
        SettingsCheck.requireAccepted(process.launch(), session.terminal().err());
        requireNoObjection(etcd);
        if (!session.flags().isTrue("yes")) {
            requireHealthy(health, files);
        }
        if (move.isConfirmed()) {
            carryOut(process, etcd, files, endpoint, voter);
        }
    }

    private void printPlan(MemberProcess process, EtcdProgram etcd, MemberFiles files, ClusterHealth health)
            throws CommandException, IOException, InterruptedException {
        move.printPlan(
                "Plan: make " + move.unit() + " run Cetera, with the same settings and data.", etcd, files, health);
        if (isLastOfOlderRelease(etcd, files, health)) {
            progress.line("There is no way back: this is the last member of "
                    + etcd.release().shortText() + ", so the cluster version becomes " + Releases.OLDEST.shortText()
                    + ".");
        }
        if (process.launch().variables().containsKey("ETCD_AUTO_UPGRADE_RELEASE")) {
            progress.line("The unit sets ETCD_AUTO_UPGRADE_RELEASE. If the cluster version rises, the way back needs"
                    + " a downgrade.");
        }
        if (process.launch().variables().containsKey("ETCD_INITIAL_CLUSTER_RELEASE")) {
            progress.line("The unit sets ETCD_INITIAL_CLUSTER_RELEASE, so without its data it creates an empty cluster."
                    + " Remove that variable.");
        }
        if (!Feature.APPLIES_AUTH_ENTRIES_ONCE.in(etcd.release())) {
            progress.line("A new key is put and deleted first. Otherwise, after this release, the next start would"
                    + " apply the last change of users or roles twice.");
        }
        var commands = DropIn.otherCommandsBeforeStart(move.state());
        if (!commands.isEmpty()) {
            progress.line("Under the drop-in, the member does not see what these commands mount:");
            commands.forEach(command -> progress.line("  " + command));
        }
    }

    /// Returns whether no other member holds the cluster below Cetera's oldest release.
    private static boolean isLastOfOlderRelease(EtcdProgram etcd, MemberFiles files, ClusterHealth health) {
        var oldest = Releases.OLDEST.withoutPatch();
        return VersionPolicy.isTooNew(oldest, etcd.release())
                && health.endpoints().stream()
                        .filter(other -> other.memberId() != files.memberId() && !other.isOutside(files.clusterId()))
                        .map(Endpoint::release)
                        .noneMatch(release -> release != null && VersionPolicy.isTooNew(oldest, release));
    }

    private void requireConfirmedCommands() throws CommandException {
        if (!DropIn.otherCommandsBeforeStart(move.state()).isEmpty()
                && !session.flags().isTrue("confirm-no-mounts")) {
            throw Move.refusal("if none of the commands before the start mounts the data, add --confirm-no-mounts."
                    + " Otherwise move the mount to a mount unit first");
        }
    }

    /// The doctor hashes all keys, which may take longer than the lease lasts.
    private void requireNoObjection(EtcdProgram etcd) throws CommandException, IOException, InterruptedException {
        var findings = Doctor.examine(session, etcd.release());
        findings.stream()
                .filter(finding -> finding.check().equals("not-checked") && finding.severity() != Severity.INFO)
                .forEach(finding -> progress.line(
                        "The doctor has not checked: " + (finding.member() + " " + finding.message()).strip()));
        var objections = Objections.ofCluster(findings, etcd.release()).stream()
                .map(finding -> ConnectionFlags.addTo(finding, session.flags()))
                .toList();
        if (!objections.isEmpty()) {
            FindingsPrinter.lines(objections).forEach(progress::line);
            throw Move.refusal("the doctor objects: "
                    + String.join(
                            ", ",
                            objections.stream().map(Finding::check).distinct().toList()));
        }
    }

    private static List<String> problemsOf(ClusterHealth health, long memberId) {
        var problems = new ArrayList<>(health.voterProblems());
        if (health.voters().stream().noneMatch(voter -> voter.getID() == memberId)) {
            health.whyNotServing(memberId).ifPresent(problems::addFirst);
        }
        return problems;
    }

    private static void requireHealthy(ClusterHealth health, MemberFiles files) throws CommandException {
        if (!problemsOf(health, files.memberId()).isEmpty()) {
            throw unhealthy(health, files);
        }
    }

    private static CommandException unhealthy(ClusterHealth health, MemberFiles files) {
        return Move.refusal("the cluster is not healthy: " + String.join("; ", problemsOf(health, files.memberId())));
    }

    private void carryOut(MemberProcess process, EtcdProgram etcd, MemberFiles files, String endpoint, Endpoint voter)
            throws CommandException, IOException, InterruptedException {
        MoveLease lease;
        ClusterHealth health;
        try {
            lease = move.awaitLease(voter);
            health = move.check(files.clusterId());
            requireHealthy(health, files);
            if (!process.handle().isAlive()) {
                throw Move.refusal("etcd's process has ended meanwhile; repeat the command");
            }
            if (!Feature.APPLIES_AUTH_ENTRIES_ONCE.in(etcd.release())) {
                boolean isVoter = health.voters().stream().anyMatch(member -> member.getID() == files.memberId());
                storeConsistentIndex(isVoter ? endpoint : voter.url());
            }
        } catch (RpcException e) {
            throw Move.refusal("the cluster has failed a request: " + e.getMessage());
        }
        lease.requireTimeToStop();
        var record = move.newRecord(etcd, files, health);
        var change = new Switch(move, record);
        boolean hadDropIn = move.dropIn().exists();
        try {
            change.begin();
            progress.line("Installing the drop-in, and stopping etcd.");
            move.dropIn().install(etcd.path());
            if (DropIn.coveredProgram(move.unit().state())
                    .filter(etcd.path()::equals)
                    .isEmpty()) {
                throw Move.refusal("the drop-in has no effect: it needs systemd 233, and no later drop-in of the unit"
                        + " may reset BindReadOnlyPaths=");
            }
            lease.requireTimeToStop();
            change.restart(process, lease);
        } catch (CommandException | IOException e) {
            if (process.handle().isAlive() && !move.unit().state().isStopping()) {
                undo(hadDropIn);
            }
            throw e;
        }
        finish(change, record, etcd);
    }

    /// These releases store the consistent index only when keys change. The lease deletes the key after a crash.
    private void storeConsistentIndex(String endpoint) throws CommandException, IOException {
        var key = ByteString.copyFromUtf8("cetera-take-over/" + UUID.randomUUID());
        var put = PutRequest.newBuilder().setKey(key).setLease(MoveLease.ID).build();
        var _ = session.rpc().callAt(endpoint, KVGrpc.getPutMethod(), put, session.timeout());
        var delete = DeleteRangeRequest.newBuilder().setKey(key).build();
        var _ = session.rpc().callAt(endpoint, KVGrpc.getDeleteRangeMethod(), delete, session.timeout());
    }

    private void undo(boolean hadDropIn) throws CommandException, IOException, InterruptedException {
        if (!hadDropIn) {
            move.dropIn().disable();
            move.dropIn().deleteDisabledCopy();
        }
        MoveRecord.delete(DropInDirectory.of(move.unit()));
    }

    /// Continues after etcd's stop has begun. The member is down already, so this needs no lease.
    private void resume(MoveRecord record) throws CommandException, IOException, InterruptedException {
        var etcd = EtcdProgram.at(record.programPath());
        var state = move.state();
        progress.line("Plan: finish an interrupted move, so that " + move.unit() + " runs Cetera. The unit is "
                + state.describe() + ".");
        if (!move.isConfirmed()) {
            return;
        }
        DropIn.requireInstallable(etcd.path());
        move.dropIn().install(etcd.path());
        var change = new Switch(move, record);
        state = move.unit().state();
        if (state.isStopped() || state.isStopping() || state.awaitsAutomaticRestart()) {
            change.restart(MemberProcess.find(state).orElse(null), MoveLease.notGranted());
        }
        finish(change, record, etcd);
    }

    private void finish(Switch change, MoveRecord record, EtcdProgram etcd)
            throws CommandException, IOException, InterruptedException {
        progress.line("Waiting for Cetera. Its first start reads all keys.");
        var outcome = change.await(Program.CETERA);
        if (outcome == Outcome.EXITED) {
            throw handBack(change, etcd);
        }
        if (outcome == Outcome.OTHER_PROGRAM) {
            progress.line("etcd has started instead. Removing the drop-in.");
            move.dropIn().disable();
            var _ = change.end(change.await(Program.ETCD));
            throw Move.failure(
                    "etcd has started instead of Cetera, so the drop-in was removed. The unit now runs another"
                            + " file than " + etcd.path());
        }
        var dependentsFailure = change.end(outcome);
        if (outcome == Outcome.RUNS) {
            throw Move.failure(
                    "Cetera runs, but does not serve: " + change.verifier().lastProblem());
        }
        var health = change.verifier().awaitCluster(cluster -> problemsOf(cluster, record.memberId()));
        progress.line(move.unit() + " runs Cetera. Member " + health.describe(record.memberId()) + " serves revision "
                + health.revision() + ", and all voters are healthy.");
        if (!dependentsFailure.isEmpty()) {
            throw Move.failure(dependentsFailure);
        }
    }

    /// Returns the member to etcd after Cetera has exited, and returns the command's failure.
    private CommandException handBack(Switch change, EtcdProgram etcd)
            throws CommandException, IOException, InterruptedException {
        if (change.printReason(Program.CETERA).showsMissingData()) {
            return Move.failure("the member is down, because the unit does not find its data. etcd was not started,"
                    + " as it might create an empty cluster. Correct the unit's directories or mounts, and repeat the"
                    + " command");
        }
        change.stop(MemberProcess.find(move.unit().state()).orElse(null), MoveLease.notGranted());
        var objections = change.examine(etcd);
        if (!objections.isEmpty()) {
            return Move.failure(
                    "the member is down: Cetera has exited, and etcd must not start: " + String.join("; ", objections));
        }
        var outcome = change.start(Program.ETCD);
        if (outcome == Outcome.EXITED) {
            var _ = change.printReason(Program.ETCD);
            return Move.failure("the member is down: Cetera has exited, and so has etcd. The drop-in is disabled");
        }
        var _ = change.end(outcome);
        return Move.failure("Cetera's start has failed, so the member was handed back to etcd");
    }
}
