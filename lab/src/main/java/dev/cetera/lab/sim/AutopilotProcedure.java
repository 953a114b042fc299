package dev.cetera.lab.sim;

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
    void after(int millis, EventQueue.Action next) {
        int own = generation;
        inProgress = true;
        world.within(millis, () -> {
            if (own == generation) {
                inProgress = false;
                next.happen();
            }
        });
    }

    void await(BooleanSupplier done, EventQueue.Action next) throws Exception {
        repeat(() -> {}, done, next);
    }

    /// Repeats an attempt until it has had its effect, and then continues.
    void repeat(EventQueue.Action attempt, BooleanSupplier done, EventQueue.Action next) throws Exception {
        if (done.getAsBoolean()) {
            next.happen();
        } else {
            attempt.happen();
            after(600, () -> repeat(attempt, done, next));
        }
    }
}
