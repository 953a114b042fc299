package dev.cetera.ctl.command.service;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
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
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.util.UUID;

/// The `service take-over` command. Confined to the command's thread.
record TakeOver(Move move, Session session, Progress progress) {
    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var move = Move.open(session);
        var command = new TakeOver(move, session, move.progress());
        switch (move.plan(Program.CETERA)) {
            case MOVE -> command.takeOver(requireNonNull(move.process()));
            case RESUME -> command.resume(requireNonNull(move.unfinished()));
            case VERIFY, REMOVE_DROP_IN -> move.verify(requireNonNull(move.process()));
            case NO_MEMBER ->
                throw Move.refusal("no process of " + move.unit() + " has a member's files open; the unit is "
                        + move.state().describe() + ". If it runs etcd in a container, see " + Move.MANUAL);
        }
    }

    private void takeOver(MemberProcess process) throws CommandException, IOException, InterruptedException {
        var program = process.program();
        if (!program.isAt(program.path())) {
            throw Move.refusal("etcd's process does not run the host's file " + program.path() + ". If that file was"
                    + " replaced, restart the unit first. For a container, see " + Move.MANUAL);
        }
        // systemd follows a link at each start, so the drop-in also covers the file to which it points later.
        var started = move.state().executable().filter(program::isAt).filter(DropIn::canCover);
        var path = started.orElse(program.path());
        DropIn.requireInstallable(path);
        var etcd = EtcdProgram.at(path);
        var files = MemberFiles.find(session.flags(), process, null);
        var endpoint = move.endpointOf(process);
        if (endpoint == null) {
            throw Move.refusal("etcd's process does not listen for clients");
        }
        var guard = new StopGuard(move, files.memberId(), files.clusterId(), true);
        var preview = guard.preview();
        var health = preview.health();
        printPlan(process, etcd, files, health);
        if (started.isEmpty()) {
            progress.line("ExecStart= runs etcd indirectly, and the drop-in covers only " + path + ". If a script or"
                    + " link later leads to another file, the unit runs etcd again, without a message.");
        }
        requireConfirmedCommands();
        ForceNewClusterCheck.ofEtcd(process, health);
        SettingsCheck.requireAccepted(process.launch(), session.terminal().err());
        requireNoObjection(etcd);
        guard.predict(preview);
        if (move.isConfirmed()) {
            Mover.move(move, Program.CETERA, move.newRecord(etcd, files, health), permit -> {
                if (!process.handle().isAlive()) {
                    throw Move.refusal("etcd's process has ended meanwhile; repeat the command");
                }
                if (!Feature.APPLIES_AUTH_ENTRIES_ONCE.in(etcd.release())) {
                    storeConsistentIndex(permit.health(), files, endpoint);
                }
                return move.newRecord(etcd, files, permit.health());
            });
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
                .filter(finding -> !(move.isWithoutCheck() && preventsOnlyTheLease(finding)))
                .map(finding -> ConnectionFlags.addTo(finding, session.flags()))
                .toList();
        if (!objections.isEmpty()) {
            FindingsPrinter.lines(objections).forEach(progress::line);
            throw Move.refusal("the doctor objects: "
                    + String.join(
                            ", ",
                            objections.stream().map(Finding::check).distinct().toList())
                    + (objections.stream().allMatch(TakeOver::preventsOnlyTheLease)
                            ? ". " + StopPlanner.OVERRIDE
                            : ""));
        }
    }

    private static boolean preventsOnlyTheLease(Finding finding) {
        return finding.check().equals("alarm-nospace");
    }

    /// These releases store the consistent index only when keys change. The lease, if there is one, deletes the
    /// key after a crash.
    private void storeConsistentIndex(ClusterHealth health, MemberFiles files, String ownUrl)
            throws CommandException, IOException {
        boolean isVoter = health.voters().stream().anyMatch(member -> member.getID() == files.memberId());
        var url = isVoter ? ownUrl : health.servingVoter().map(Endpoint::url).orElse(ownUrl);
        var key = ByteString.copyFromUtf8("cetera-take-over/" + UUID.randomUUID());
        try {
            var put = PutRequest.newBuilder().setKey(key).setLease(move.isWithoutCheck() ? 0 : MoveLease.ID);
            var _ = session.rpc().callAt(url, KVGrpc.getPutMethod(), put.build(), session.timeout());
            var delete = DeleteRangeRequest.newBuilder().setKey(key).build();
            var _ = session.rpc().callAt(url, KVGrpc.getDeleteRangeMethod(), delete, session.timeout());
        } catch (RpcException e) {
            throw Move.refusal("the cluster has failed the write that this release needs first: " + e.getMessage());
        }
    }

    /// Continues after etcd's stop has begun.
    private void resume(MoveRecord record) throws CommandException, IOException, InterruptedException {
        var etcd = EtcdProgram.at(record.programPath());
        progress.line("Plan: finish an interrupted move, so that " + move.unit() + " runs Cetera. The unit is "
                + move.state().describe() + ".");
        if (move.isConfirmed()) {
            DropIn.requireInstallable(etcd.path());
            Mover.resume(move, Program.CETERA, record);
        }
    }
}
