package dev.cetera.lab.sim.autopilot;

import dev.cetera.lab.sim.event.EventQueue;
import java.util.function.BooleanSupplier;

/// The procedure that the operator of an [AutopilotSimulation] is following, if any. Its parts run as events, each
/// scheduled by the one before. Confined to the simulation thread.
final class AutopilotProcedure {
    private final AutopilotWorld world;

    /// Incremented when a procedure is abandoned, which drops its scheduled part.
    private int generation;

    private boolean inProgress;

    AutopilotProcedure(AutopilotWorld world) {
        this.world = world;
    }

    boolean isInProgress() {
        return inProgress;
    }

    void abandon() {
        generation++;
        inProgress = false;
    }

    /// Continues at a random time within `millis`. The procedure ends with a part that schedules no other.
    void continueWithin(int millis, EventQueue.Action next) {
        int scheduledGeneration = generation;
        inProgress = true;
        world.scheduleWithin(millis, () -> {
            if (scheduledGeneration == generation) {
                inProgress = false;
                next.run();
            }
        });
    }

    void await(BooleanSupplier isDone, EventQueue.Action next) throws Exception {
        repeat(() -> {}, isDone, next);
    }

    /// Repeats an attempt until it has had its effect, and then continues.
    void repeat(EventQueue.Action attempt, BooleanSupplier isDone, EventQueue.Action next) throws Exception {
        if (isDone.getAsBoolean()) {
            next.run();
        } else {
            attempt.run();
            continueWithin(600, () -> repeat(attempt, isDone, next));
        }
    }
}
