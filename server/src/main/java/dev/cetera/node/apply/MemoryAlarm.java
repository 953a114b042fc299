package dev.cetera.node.apply;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.apply.StateMachine;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.RefusalLog;
import dev.cetera.node.raft.Proposer;
import java.util.concurrent.atomic.AtomicBoolean;

/// Raises the NOSPACE alarm when writes through other members grow the state far beyond this member's memory limit.
///
/// That happens when another member has a larger heap or is etcd. A member cannot refuse a committed entry, but the
/// alarm is replicated, so all members refuse growth from the same entry on.
///
/// Confined to the "apply" loop.
final class MemoryAlarm {
    private final StateMachine machine;
    private final Proposer proposer;
    private final RefusalLog refusalLog;
    private final AtomicBoolean raising = new AtomicBoolean();

    MemoryAlarm(StateMachine machine, Proposer proposer, TimeSource time) {
        this.machine = machine;
        this.proposer = proposer;
        this.refusalLog = new RefusalLog(
                "leases and users written through other members",
                "raising the NOSPACE alarm; delete some and disarm it",
                time::nanos);
    }

    /// Called after each entry that added to the state.
    void onGrowth() {
        long used = machine.memory().usedBytes();
        long limit = machine.memory().limitBytes();
        if (used - limit > limit / 4
                && machine.members().current().members().size() > 1
                && !machine.alarms().isActive(AlarmType.NOSPACE)
                && raising.compareAndSet(false, true)) {
            refusalLog.recordRefusal(used, limit);
            proposer.raiseNoSpace(() -> raising.set(false));
        }
    }
}
