package dev.cetera.ctl.command.service;

import dev.cetera.ctl.command.service.MovePlanner.Knowledge;
import dev.cetera.ctl.command.service.MovePlanner.Plan;
import dev.cetera.ctl.command.service.MovePlanner.Result;
import dev.cetera.ctl.command.service.MovePlanner.State;
import dev.cetera.ctl.command.service.StopGuard.Permit;
import dev.cetera.ctl.command.service.Switch.Outcome;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.ctl.systemd.DropInDirectory;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Carries out the steps that the [MovePlanner] chooses. It is used once. Confined to the command's thread.
final class Mover {
    private static final String REPEAT = "; repeat the command";

    /// The part of a command that follows its first permit.
    interface Preparation {
        /// Returns the record of the move.
        MoveRecord prepare(Permit permit) throws CommandException, IOException, InterruptedException;
    }

    private final Move move;
    private final Progress progress;
    private final Program target;
    private final boolean hadDropIn;
    private final Set<String> unverified = new LinkedHashSet<>();

    /// What has gone wrong, in its order.
    private final List<String> failures = new ArrayList<>();

    private MoveRecord record;
    private Switch change;
    private MoveLease lease = MoveLease.notGranted();
    private @Nullable Preparation preparation;
    private Outcome outcome = Outcome.EXITED;

    /// The member's process at the last observation. A step acts on no other, since it was chosen for this one.
    private @Nullable MemberProcess process;

    private boolean hasWrittenRecord;
    private boolean hasStopped;
    private boolean isVersionUnchecked;

    private Mover(Move move, Program target, MoveRecord record) {
        this.move = move;
        this.progress = move.progress();
        this.target = target;
        this.hadDropIn = move.dropIn().exists();
        this.record = record;
        this.change = new Switch(move, record);
    }

    /// Carries out [Plan#MOVE].
    ///
    /// @param draft identifies the member until the preparation returns the record
    static void move(Move move, Program target, MoveRecord draft, Preparation preparation)
            throws CommandException, IOException, InterruptedException {
        var mover = new Mover(move, target, draft);
        mover.preparation = preparation;
        mover.run(Plan.MOVE);
    }

    /// Carries out [Plan#RESUME].
    static void resume(Move move, Program target, MoveRecord record)
            throws CommandException, IOException, InterruptedException {
        new Mover(move, target, record).run(Plan.RESUME);
    }

    private void run(Plan plan) throws CommandException, IOException, InterruptedException {
        try {
            var state = MovePlanner.first(target, plan);
            for (var result = perform(state); result != null; result = perform(state)) {
                var unit = move.unit().state();
                process = MemberProcess.find(unit).orElse(null);
                state = MovePlanner.next(state, result, move.observe(unit, process));
            }
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.MEMBER_DOWN) {
                cleanUp(String.valueOf(e.getMessage()));
            }
            throw e;
        } catch (IOException e) {
            cleanUp(IoErrors.describe(e));
            throw e;
        }
    }

    /// Reverts a move that has not stopped the member, and fails with [ExitCode#MEMBER_DOWN] after one that has
    /// left it down.
    private void cleanUp(String failure) throws CommandException, IOException, InterruptedException {
        if (!hasWrittenRecord && !hasStopped) {
            return;
        }
        var state = move.unit().state();
        if (state.isStopping() || MemberProcess.find(state).isEmpty()) {
            throw Move.memberDown(failure.endsWith(REPEAT) ? failure : failure + REPEAT);
        }
        if (!hasStopped && (target == Program.CETERA || move.unfinished() == null)) {
            if (target == Program.CETERA && !hadDropIn) {
                move.dropIn().disable();
                move.dropIn().deleteDisabledCopy();
            }
            MoveRecord.delete(DropInDirectory.of(move.unit()));
        }
    }

    /// Returns null after the last step.
    private @Nullable Result perform(State state) throws CommandException, IOException, InterruptedException {
        switch (state.step()) {
            case GET_PERMIT -> {
                return getPermit(state);
            }
            case WRITE_RECORD -> {
                change.begin();
                hasWrittenRecord = true;
            }
            case STOP, RESTART -> stop(state);
            case EXAMINE -> {
                return examine();
            }
            case INSTALL_DROP_IN -> installDropIn(state);
            case DISABLE_DROP_IN -> move.dropIn().disable();
            case AWAIT -> {
                return await(state.goal());
            }
            case FINISH -> {
                finish();
                return null;
            }
            case FALL_BACK -> throw fallBack(state.goal());
            case REFUSE -> throw Move.refusal(String.join(". ", failures));
            case YIELD -> throw Move.failure(move.unit() + " has stopped or started meanwhile" + REPEAT);
            case LEAVE_DOWN -> throw Move.memberDown(String.join(". ", failures));
        }
        return Result.DONE;
    }

    private Result getPermit(State state) throws CommandException, IOException, InterruptedException {
        var first = preparation;
        preparation = null;
        boolean needsAllVoters = target == Program.CETERA && !state.hasTurnedBack();
        var permit = new StopGuard(move, record.memberId(), record.clusterId(), needsAllVoters).await();
        if (!permit.whyNoLease().isEmpty()) {
            unverified.add("that no other member is being moved");
        }
        if (permit.health().servingVoter().isEmpty()) {
            unverified.add("that the cluster had a quorum, and its revision before the stop");
        }
        lease = permit.lease();
        if (first != null) {
            record = first.prepare(permit);
            change = new Switch(move, record);
            isVersionUnchecked = target == Program.ETCD && permit.health().version() == null;
        }
        lease.requireTimeToStop();
        return permit.coversRunningMember() ? Result.PERMITTED : Result.DONE;
    }

    private void stop(State state) throws CommandException, InterruptedException {
        lease.requireTimeToStop();
        if (process != null) {
            progress.line("Stopping " + process.name() + ".");
        }
        if (state.step() == MovePlanner.Step.STOP) {
            change.stop(process, lease);
        } else {
            progress.line("Starting " + state.goal().text + ".");
            change.restart(process, lease);
        }
        hasStopped = true;
        lease = MoveLease.notGranted();
    }

    private Result examine() throws CommandException, InterruptedException {
        move.holdMounts();
        var etcd = EtcdProgram.at(record.programPath());
        var objections = new ArrayList<>(change.examine(etcd));
        if (isVersionUnchecked) {
            Doctor.clusterVersion(record.directory()).flatMap(etcd::whyTooLate).ifPresent(objections::add);
        }
        if (objections.isEmpty()) {
            return Result.DONE;
        }
        failures.add("etcd must not start: " + String.join("; ", objections));
        return Result.OBJECTED;
    }

    private void installDropIn(State state) throws CommandException, IOException, InterruptedException {
        progress.line("Installing the drop-in.");
        move.dropIn().install(record.programPath());
        if (state.knowledge() == Knowledge.PERMITTED
                && DropIn.coveredProgram(move.unit().state())
                        .filter(record.programPath()::equals)
                        .isEmpty()) {
            throw Move.refusal("the drop-in has no effect: it needs systemd 233, and no later drop-in of the unit"
                    + " may reset BindReadOnlyPaths=");
        }
    }

    private Result await(Program program) throws CommandException, IOException, InterruptedException {
        if (program == Program.CETERA && target == Program.CETERA) {
            progress.line("Waiting for Cetera. Its first start reads all keys.");
        }
        outcome = change.await(program);
        if (outcome == Outcome.OTHER_PROGRAM) {
            failures.add(
                    program == Program.CETERA
                            ? "etcd has started instead of Cetera, because the unit now runs another file than "
                                    + record.program()
                            : move.needsManualSteps("starts Cetera also without its " + DropIn.NAME));
            return Result.OTHER_PROGRAM;
        }
        if (outcome != Outcome.EXITED) {
            return Result.DONE;
        }
        change.printReason(program);
        if (program == Program.CETERA && Journal.showsMissingData(move.unit(), record.directory(), change.started())) {
            failures.add("the unit does not find its data. etcd was not started, as it might create an empty cluster."
                    + " Correct the unit's directories or mounts, and repeat the command");
            return Result.NO_DATA;
        }
        failures.add(program.text + " has exited at its start"
                + (program == Program.ETCD && target == Program.ETCD
                        ? ". Remove any setting that only Cetera has"
                        : ""));
        return Result.EXITED;
    }

    private CommandException fallBack(Program goal) throws IOException, InterruptedException {
        var _ = change.end(outcome);
        if (outcome != Outcome.OTHER_PROGRAM) {
            failures.add(goal == Program.ETCD ? "The member was handed back to etcd" : "Cetera runs again");
        }
        return Move.failure(String.join(". ", failures));
    }

    private void finish() throws CommandException, IOException, InterruptedException {
        boolean needsAllVoters = target == Program.CETERA && !move.isWithoutCheck();
        var dependentsFailure = change.end(outcome);
        if (outcome == Outcome.SERVES) {
            var health = change.verifier()
                    .awaitCluster(cluster ->
                            needsAllVoters ? StopPlanner.problemsOf(cluster, record.memberId()) : newProblems(cluster));
            progress.line(move.unit() + " runs " + target.text + ". Member " + health.describe(record.memberId())
                    + " serves revision " + health.revision()
                    + (health.voterProblems().isEmpty() ? ", and all voters are healthy." : "."));
            health.voterProblems().forEach(problem -> unverified.add("that all voters are healthy: " + problem));
        } else if (needsAllVoters) {
            throw Move.failure(
                    "Cetera runs, but does not serve: " + change.verifier().lastProblem());
        } else {
            progress.line(move.unit() + " runs " + target.text + " on " + record.dataDir() + ".");
            unverified.add("that the member serves: " + change.verifier().lastProblem());
        }
        unverified.forEach(claim -> progress.line("Not verified: " + claim + "."));
        if (!dependentsFailure.isEmpty()) {
            throw Move.failure(dependentsFailure);
        }
    }

    /// Returns the problems of this member, and of the voters that were healthy before the stop.
    private List<String> newProblems(ClusterHealth health) {
        var problems = new ArrayList<String>();
        health.whyNotServing(record.memberId()).ifPresent(problems::add);
        health.voters().stream()
                .filter(voter -> record.servingMembers().contains(voter.getID()))
                .forEach(voter -> health.problemOf(voter).ifPresent(problems::add));
        return problems;
    }
}
