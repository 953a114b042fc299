package dev.cetera.ctl.command.service;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.ctl.systemd.Unit;
import dev.cetera.ctl.systemd.UnitState;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Follows one start of a unit, of any `Type=` and `Restart=`. Confined to one thread.
///
/// The unit's state may be that of the previous run until its invocation changes or the job of the start ends. From
/// then on, a stop or yet another invocation shows that the start has failed.
final class StartMonitor {
    private final Unit unit;
    private final String job;
    private final String firstInvocation;
    private UnitState state;

    /// The invocation that the job has started; null while that is not certain.
    private @Nullable String invocation;

    private @Nullable MemberProcess process;

    /// Begins with the job that is pending now, if there is one.
    StartMonitor(Unit unit) throws CommandException, InterruptedException {
        this.unit = unit;
        this.state = unit.state();
        this.job = state.job();
        this.firstInvocation = state.invocation();
    }

    /// Examines the unit again, and returns false if the start has failed or the member has exited.
    boolean poll() throws CommandException, IOException, InterruptedException {
        state = unit.state();
        if (process != null && !process.handle().isAlive()) {
            return false;
        }
        if (process == null || process.walDirectory() == null) {
            process = MemberProcess.find(state).orElse(process);
        }
        if (invocation == null) {
            boolean isPending = state.hasJob() && state.job().equals(job);
            if (isPending && List.of("", firstInvocation).contains(state.invocation())) {
                return true;
            }
            invocation = state.invocation();
        }
        return !state.isStopped()
                && !state.isDeactivating()
                && !state.awaitsAutomaticRestart()
                && invocation.equals(state.invocation());
    }

    UnitState state() {
        return state;
    }

    /// Returns the member's process, once that has opened a backend.
    Optional<MemberProcess> process() {
        return Optional.ofNullable(process);
    }
}
