package dev.cetera.ctl.command.service;

import dev.cetera.ctl.command.service.Switch.Program;
import org.jspecify.annotations.Nullable;

/// Chooses the plan of a move and each of its steps, as pure functions of what was observed. Stateless.
///
/// No step stops a running member without a permit of the [StopPlanner]. After Cetera has run, etcd is started only
/// once the doctor has examined the stopped member's data. The record precedes every other change, so a repeated
/// command finds its way from any step.
final class MovePlanner {
    private MovePlanner() {}

    /// What systemd does with the unit.
    enum Phase {
        STOPPED,
        /// It starts or runs.
        ACTIVE,
        /// It runs until the units that depend on it have stopped.
        STOP_QUEUED,
        DEACTIVATING,
        AWAITS_RESTART
    }

    /// The unit at one time.
    ///
    /// @param process the program that has the member's backend open, or null
    record Observation(@Nullable Program process, Phase phase, boolean hasDropIn, boolean hasRecord) {
        boolean isStopping() {
            return phase == Phase.STOP_QUEUED || phase == Phase.DEACTIVATING;
        }

        boolean runs() {
            return process != null && phase != Phase.DEACTIVATING;
        }
    }

    /// What a command sets out to do.
    enum Plan {
        MOVE,
        /// Continue a move that has begun to stop the other program.
        RESUME,
        /// Keep etcd, which runs although its next start would be Cetera's.
        REMOVE_DROP_IN,
        /// Only check the member, which runs the requested program.
        VERIFY,
        /// Refuse, because only a running etcd shows its program and settings.
        NO_MEMBER
    }

    /// What the command does next.
    enum Step {
        GET_PERMIT,
        WRITE_RECORD,
        STOP,
        EXAMINE,
        INSTALL_DROP_IN,
        DISABLE_DROP_IN,
        RESTART,
        AWAIT,
        /// The last step, if the requested program runs.
        FINISH,
        /// The last step, if the member runs its earlier program again.
        FALL_BACK,
        /// The last step, if the doctor objects and nothing was changed.
        REFUSE,
        /// The last step, if something else has stopped or started the unit.
        YIELD,
        /// The last step, if neither program may or can run.
        LEAVE_DOWN
    }

    /// How a step has ended. One that fails otherwise ends the command.
    enum Result {
        DONE,
        /// The permit covers the stop of a running member.
        PERMITTED,
        /// The doctor objects.
        OBJECTED,
        EXITED,
        /// Cetera has exited for lack of data, where etcd would create a cluster.
        NO_DATA,
        OTHER_PROGRAM
    }

    /// What a command has learned since it last started the unit.
    enum Knowledge {
        NONE,
        /// It may stop the running member.
        PERMITTED,
        /// The member is stopped, and etcd may start on its data.
        EXAMINED,
        /// The unit's present run is of no use, so it needs a restart even if it is active.
        FAILED
    }

    /// How far a command has got.
    ///
    /// @param target the requested program
    /// @param goal the program that it now tries to run, which is the other one after a failure
    /// @param deferred the step that waits for the permit, or null
    record State(
            Program target,
            Program goal,
            Step step,
            Knowledge knowledge,
            @Nullable Step deferred) {
        State then(Step next) {
            return new State(target, goal, next, knowledge, null);
        }

        State knowing(Knowledge news) {
            return new State(target, goal, step, news, deferred);
        }

        State turningBack() {
            return new State(target, target.other(), step, knowledge, deferred);
        }

        boolean hasTurnedBack() {
            return goal != target;
        }
    }

    static Plan plan(Program target, Observation unit) {
        boolean runsEtcd = unit.process() == Program.ETCD;
        if (target == Program.ETCD) {
            if (!runsEtcd) {
                return Plan.MOVE;
            }
            if (unit.hasRecord()) {
                return Plan.RESUME;
            }
            return unit.hasDropIn() ? Plan.REMOVE_DROP_IN : Plan.VERIFY;
        }
        if (unit.hasRecord() && (!runsEtcd || unit.isStopping())) {
            return Plan.RESUME;
        }
        if (unit.process() == null) {
            return Plan.NO_MEMBER;
        }
        return runsEtcd ? Plan.MOVE : Plan.VERIFY;
    }

    /// Returns the first step of [Plan#MOVE] or [Plan#RESUME].
    static State first(Program target, Plan plan) {
        return new State(target, target, plan == Plan.MOVE ? Step.GET_PERMIT : select(target), Knowledge.NONE, null);
    }

    /// Returns the step that follows one that was not the last.
    ///
    /// @param unit observed after that step
    static State next(State state, Result result, Observation unit) {
        return switch (state.step()) {
            case GET_PERMIT -> afterPermit(state, result, unit);
            case WRITE_RECORD ->
                state.goal() == Program.CETERA || state.knowledge() == Knowledge.EXAMINED
                        ? state.then(select(state.goal()))
                        : guarded(state, Step.STOP, unit);
            case STOP -> state.knowing(Knowledge.NONE).then(Step.EXAMINE);
            case EXAMINE -> afterExamination(state, result, unit);
            case INSTALL_DROP_IN -> afterInstalling(state, unit);
            case DISABLE_DROP_IN -> afterDisabling(state, unit);
            case RESTART -> state.knowing(Knowledge.NONE).then(Step.AWAIT);
            case AWAIT -> afterStart(state.knowing(Knowledge.NONE), result, unit);
            case FINISH, FALL_BACK, REFUSE, YIELD, LEAVE_DOWN ->
                throw new IllegalArgumentException(state.step() + " is a last step");
        };
    }

    /// Returns the step that makes the unit's next start run a program.
    private static Step select(Program program) {
        return program == Program.CETERA ? Step.INSTALL_DROP_IN : Step.DISABLE_DROP_IN;
    }

    /// Puts a permit before a stop or restart that needs one. A restart adds nothing to a queued stop.
    private static State guarded(State state, Step step, Observation unit) {
        boolean needsPermit = unit.runs() && !(step == Step.RESTART && unit.isStopping());
        return needsPermit && state.knowledge() != Knowledge.PERMITTED
                ? new State(state.target(), state.goal(), Step.GET_PERMIT, state.knowledge(), step)
                : state.then(step);
    }

    private static State afterPermit(State before, Result result, Observation unit) {
        var state = result == Result.PERMITTED ? before.knowing(Knowledge.PERMITTED) : before;
        var deferred = state.deferred();
        if (deferred != null) {
            return guarded(state, deferred, unit);
        }
        if (state.goal() == Program.CETERA) {
            return state.then(
                    result == Result.PERMITTED && unit.process() == Program.ETCD ? Step.WRITE_RECORD : Step.YIELD);
        }
        boolean isAtRest = unit.phase() == Phase.STOPPED && unit.process() == null && !unit.hasRecord();
        return state.then(isAtRest ? Step.EXAMINE : Step.WRITE_RECORD);
    }

    private static State afterExamination(State state, Result result, Observation unit) {
        if (unit.phase() != Phase.STOPPED || unit.process() != null) {
            return state.then(Step.YIELD);
        }
        if (result != Result.OBJECTED) {
            return state.knowing(Knowledge.EXAMINED).then(unit.hasRecord() ? Step.DISABLE_DROP_IN : Step.WRITE_RECORD);
        }
        if (!unit.hasRecord()) {
            return state.then(Step.REFUSE);
        }
        return state.hasTurnedBack()
                ? state.then(Step.LEAVE_DOWN)
                : state.turningBack().knowing(Knowledge.FAILED).then(Step.INSTALL_DROP_IN);
    }

    private static State afterInstalling(State state, Observation unit) {
        boolean isUnderWay = unit.phase() == Phase.ACTIVE
                && (state.knowledge() == Knowledge.NONE || unit.process() == Program.CETERA);
        return isUnderWay ? state.then(Step.AWAIT) : guarded(state, Step.RESTART, unit);
    }

    private static State afterDisabling(State state, Observation unit) {
        if (unit.process() == Program.ETCD) {
            return state.then(unit.isStopping() ? Step.RESTART : Step.AWAIT);
        }
        if (unit.process() == null && unit.phase() == Phase.ACTIVE) {
            return state.then(Step.AWAIT);
        }
        return unit.process() == null && state.knowledge() == Knowledge.EXAMINED
                ? state.then(Step.RESTART)
                : guarded(state.knowing(Knowledge.NONE), Step.STOP, unit);
    }

    private static State afterStart(State state, Result result, Observation unit) {
        boolean hasExited = result == Result.EXITED || result == Result.NO_DATA;
        if (result == Result.NO_DATA || state.hasTurnedBack()) {
            return state.then(hasExited ? Step.LEAVE_DOWN : Step.FALL_BACK);
        }
        var back = state.turningBack();
        if (hasExited) {
            return back.goal() == Program.ETCD
                    ? guarded(back, Step.STOP, unit)
                    : back.knowing(Knowledge.FAILED).then(Step.INSTALL_DROP_IN);
        }
        return result == Result.OTHER_PROGRAM ? back.then(select(back.goal())) : state.then(Step.FINISH);
    }
}
