package dev.cetera.ctl.command.service;

import static java.util.Objects.requireNonNull;

import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The `service hand-back` command. Confined to the command's thread.
///
/// It must work when the member has failed, and on request also when the cluster has.
record HandBack(Move move, Progress progress) {
    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var move = Move.open(session);
        var command = new HandBack(move, move.progress());
        switch (move.plan(Program.ETCD)) {
            case MOVE, NO_MEMBER -> command.handBack(move.process());
            case RESUME, REMOVE_DROP_IN -> command.finishUnderEtcd(requireNonNull(move.process()));
            case VERIFY -> move.verify(requireNonNull(move.process()));
        }
    }

    /// Completes a hand-back that has started etcd, or reverts a take-over that has not stopped it.
    private void finishUnderEtcd(MemberProcess process) throws CommandException, IOException, InterruptedException {
        progress.line("Plan: " + move.unit() + " runs etcd. Remove any drop-in, so that it keeps doing so.");
        if (!move.isConfirmed()) {
            return;
        }
        var record = move.unfinished();
        if (record != null) {
            Mover.resume(move, Program.ETCD, record);
            return;
        }
        move.dropIn().disable();
        move.dropIn().deleteDisabledCopy();
        move.verify(process);
    }

    private void handBack(@Nullable MemberProcess process) throws CommandException, IOException, InterruptedException {
        var etcd = EtcdProgram.at(coveredProgram());
        if (process == null) {
            move.holdMounts();
        }
        var files = MemberFiles.find(move.session().flags(), process, move.unfinished());
        var mount = move.unit().boundMount(files.directory().path());
        if (mount.isPresent()) {
            throw Move.refusal("the data cannot be checked while the member is stopped, because " + mount.get()
                    + " requires " + move.unit() + ". Change that to PartOf=, and run 'systemctl daemon-reload'");
        }
        if (process != null) {
            var _ = move.endpointOf(process);
        } else if (Journal.showsMissingData(move.unit(), files.directory(), null)) {
            throw Move.refusal("at its last start, " + move.unit() + " did not find its data, so etcd might create an"
                    + " empty cluster. Correct the unit's directories or mounts, start it, and repeat the command");
        }
        var guard = new StopGuard(move, files.memberId(), files.clusterId(), false);
        var preview = guard.preview();
        var health = preview.health();
        move.printPlan(
                "Plan: stop Cetera, check its data, and make " + move.unit() + " run etcd again.", etcd, files, health);
        requireCompatibleVersion(etcd, health.version());
        planVersion(
                etcd,
                health.version() == null && process == null
                        ? Doctor.clusterVersion(files.directory()).orElse(null)
                        : health.version());
        ForceNewClusterCheck.ofCetera(files, health);
        RestrictionCheck.run(move, etcd);
        guard.predict(preview);
        if (move.isConfirmed()) {
            Mover.move(move, Program.ETCD, move.newRecord(etcd, files, health), permit -> {
                requireCompatibleVersion(etcd, permit.health().version());
                return move.newRecord(etcd, files, permit.health());
            });
        }
    }

    private void planVersion(EtcdProgram etcd, @Nullable Version version) throws CommandException {
        if (version == null) {
            progress.line("The cluster version is unknown, so only that of the data is checked, after the stop.");
        } else if (etcd.raises(version)) {
            requireNoSkippedRelease(etcd, version);
            progress.line("The cluster version rises from " + version.shortText() + " to "
                    + etcd.release().shortText() + " once all members run that release. Going back to etcd "
                    + version.shortText() + " then needs a downgrade.");
        }
    }

    private static void requireNoSkippedRelease(EtcdProgram etcd, Version version) throws CommandException {
        var objection = etcd.whyTooLate(version);
        if (objection.isPresent()) {
            throw Move.refusal(objection.get());
        }
    }

    private Path coveredProgram() throws CommandException, IOException {
        var covered = DropIn.coveredProgram(move.state());
        var unfinished = move.unfinished();
        if (covered.isPresent() && move.dropIn().exists()) {
            return covered.get();
        }
        if (unfinished != null) {
            return unfinished.programPath();
        }
        throw Move.refusal(move.needsManualSteps("does not run Cetera by its own copy of " + DropIn.NAME));
    }

    private static void requireCompatibleVersion(EtcdProgram etcd, @Nullable Version version) throws CommandException {
        if (version == null) {
            return;
        }
        requireNoSkippedRelease(etcd, version);
        if (VersionPolicy.isTooNew(version, etcd.release())) {
            boolean canDowngrade = !VersionPolicy.isTooNew(Releases.OLDEST.withoutPatch(), etcd.release());
            throw Move.refusal("the cluster version " + version.shortText() + " is above etcd's release "
                    + etcd.release() + "; install etcd " + version.shortText() + " at " + etcd.path()
                    + (canDowngrade
                            ? ", or run 'ceteractl cluster downgrade "
                                    + etcd.release().shortText() + "'"
                            : ""));
        }
    }
}
