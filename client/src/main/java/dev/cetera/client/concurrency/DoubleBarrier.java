package dev.cetera.client.concurrency;

import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortOrder;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import org.jspecify.annotations.Nullable;

/// A barrier that a fixed number of processes enter together and leave together. Single-use. Not thread-safe: use it
/// from one thread.
public final class DoubleBarrier {
    private final Session session;
    private final Key waitersPrefix;
    private final Key readyKey;
    private final int count;
    private @Nullable WaiterKey waiter;

    /// The revision of the last put of the ready key that admitted this participant. Later keys belong to the next
    /// group.
    private long readyRevision;

    /// Creates one participant's handle to the barrier.
    ///
    /// @param count the number of participants required
    public DoubleBarrier(Session session, String name, int count) {
        this.session = session;
        this.waitersPrefix = Key.of(name + "/waiters/");
        this.readyKey = Key.of(name + "/ready");
        this.count = count;
    }

    /// Blocks until all participants have entered. If the call fails, for example on an interrupt or the loss of the
    /// session, the caller has not entered and may retry.
    public void enter() {
        // A key that is still being removed must not count.
        var unusedWait = Waits.await(session.pool().pendingRevocations(), Waits.FOREVER);
        var deadline = SessionDeadline.of(session);
        var ownKey = WaiterKey.createUnqueued(deadline, waitersPrefix);
        try {
            readyRevision = awaitAll(deadline, ownKey.createRevision());
        } catch (RuntimeException e) {
            var unused = ownKey.leaveAsync();
            throw e;
        }
        waiter = ownKey;
    }

    /// The participant that completes the count puts the ready key even if it exists, because Go's wait for that
    /// event. A ready key that is older than the own key remains from an earlier group.
    ///
    /// @return the revision of the put that admits this participant
    private long awaitAll(SessionDeadline deadline, long ownRevision) {
        var kv = session.client().kv();
        var entered = participantsUpTo(ownRevision).kvs();
        if (entered.size() >= count) {
            return kv.put(readyKey, Value.EMPTY).header().revision();
        }
        // The watch also covers the time before each read, because an earlier group may have deleted the key again.
        long watchedRevision = ownRevision;
        while (true) {
            var ready = kv.get(readyKey);
            var put = ready.first().filter(key -> key.modRevision() > ownRevision);
            if (put.isEmpty()) {
                put = new KeyWaits(deadline).awaitPut(KeyRange.of(readyKey), watchedRevision);
            }
            if (put.isPresent() && put.get().modRevision() > ownRevision) {
                return put.get().modRevision();
            }
            watchedRevision = ready.header().revision();
        }
    }

    /// Lists the participants that had entered at a revision, oldest first.
    private GetResponse participantsUpTo(long revision) {
        var option = GetOption.DEFAULTS.withSort(SortTarget.CREATE_REVISION, SortOrder.ASCENDING);
        return session.client().kv().get(KeyRange.prefix(waitersPrefix), option.withCreateRevisions(0, revision));
    }

    /// Blocks until all participants have left, except latecomers that wait for the next group. Returns
    /// immediately if the caller has not entered.
    public void leave() {
        var ownKey = waiter;
        if (ownKey == null) {
            return;
        }
        waiter = null;
        try {
            awaitDepartures(ownKey);
        } finally {
            var unused = ownKey.leaveAsync();
        }
    }

    /// Lists this participant's group. A latecomer that is admitted, such as a participant that has restarted, puts the
    /// same ready key again. A ready key that was created later is the next group's.
    private GetResponse admittedParticipants() {
        readyRevision = session.client()
                .kv()
                .get(readyKey)
                .first()
                .filter(key -> key.createRevision() <= readyRevision)
                .map(key -> Math.max(readyRevision, key.modRevision()))
                .orElse(readyRevision);
        return participantsUpTo(readyRevision);
    }

    /// As in Go, the oldest participant leaves last, and deletes the ready key before its own.
    private void awaitDepartures(WaiterKey ownKey) {
        var waits = new KeyWaits(session.client());
        for (var present = admittedParticipants(); !present.kvs().isEmpty(); present = admittedParticipants()) {
            var keys = present.kvs();
            if (!ownKey.isSameKey(keys.get(0))) {
                ownKey.leave();
                waits.awaitDeletion(keys.get(0), present.header());
            } else if (keys.size() > 1) {
                waits.awaitDeletion(keys.get(keys.size() - 1), present.header());
            } else {
                session.client().kv().delete(readyKey);
                ownKey.leave();
                return;
            }
        }
    }
}
