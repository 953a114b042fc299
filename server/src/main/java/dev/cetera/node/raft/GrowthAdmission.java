package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.apply.StateMachine;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.RefusalLog;
import dev.cetera.node.Callback;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Refuses proposals that would grow leases, users, roles or v2 keys beyond their share of the heap.
///
/// Growth that is proposed but not yet applied counts too. A member cannot see the proposals of the others, so each may
/// have only its fraction of the free memory in flight. With equal heaps, the limit is then exceeded by at most one
/// request per member.
///
/// Thread-safe.
public final class GrowthAdmission {
    private final StateMachine machine;
    private final RefusalLog refusals;
    private final AtomicLong inFlightBytes = new AtomicLong();

    GrowthAdmission(StateMachine machine, TimeSource time) {
        this.machine = machine;
        this.refusals = new RefusalLog("leases, users and v2 keys", "delete some", time::nanos);
    }

    /// Reserves `bytes` of growth. Returns null on success, and the refusal otherwise.
    /// After a success, the proposal must use [#releaseOnComplete].
    @Nullable
    Refusal reserve(long bytes) {
        if (bytes == 0) {
            return null;
        }
        // In this order, a proposal that is applied meanwhile counts twice instead of not at all.
        long pendingBytes = inFlightBytes.addAndGet(bytes);
        long used = machine.memory().usedBytes();
        long limit = machine.memory().limitBytes();
        long free = limit - used;
        int memberCount = Math.max(1, machine.members().current().members().size());
        if (bytes <= free && (pendingBytes == bytes || pendingBytes <= free / memberCount)) {
            return null;
        }
        release(bytes);
        refusals.recordRefusal(used, limit);
        return bytes > free ? Refusal.NO_MEMORY : Refusal.TOO_MANY_REQUESTS;
    }

    private void release(long bytes) {
        inFlightBytes.addAndGet(-bytes);
    }

    /// Returns a callback that releases `bytes` and then completes `callback`.
    <T> Callback<T> releaseOnComplete(long bytes, Callback<T> callback) {
        return bytes == 0 ? callback : Callback.runBefore(() -> release(bytes), callback);
    }

    public long refusals() {
        return refusals.count();
    }
}
