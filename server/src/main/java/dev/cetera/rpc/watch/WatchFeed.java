package dev.cetera.rpc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Store;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.HistorySource;
import dev.cetera.watch.WatchLimits;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Receives each revision's changes from the applier. It is created before the store, because the applier starts
/// together with the store; the watch service joins later, once the store can be read.
///
/// Guarded by its own lock, which only the applier (for each revision) and [#join] (once) acquire.
///
/// No revision is lost or duplicated at the join, because the applier makes a revision visible in the store before
/// publishing it here. Every revision published before the join is thus already in the store and is not above the
/// ring's first revision. One that is visible at the join but published later is recognized by its number and skipped.
public final class WatchFeed implements ChangeListener {
    @GuardedBy("this")
    private @Nullable WatchDispatcher watching;

    @GuardedBy("this")
    private long joinedAt;

    /// Applier only, in order; the store already shows the revision, and no client has been told of it.
    @Override
    public synchronized void accept(Changes changes) {
        if (watching != null && changes.revision() > joinedAt) {
            watching.publish(changes);
        }
    }

    /// Applier only. Watching that joins later begins with the new content anyhow.
    @Override
    public synchronized void restart(long revision) {
        if (watching != null) {
            watching.restart(revision);
        }
    }

    /// Makes the watching that is fed from here on; the caller turns it.
    ///
    /// @param ring                 makes an empty one that begins after a revision
    /// @param electionTimeoutNanos between two looks for a leader
    public synchronized WatchDispatcher join(
            Store store,
            LongFunction<EventRing> ring,
            WatchContext member,
            WatchLimits limits,
            long electionTimeoutNanos,
            WatchDispatcher.Environment around) {
        joinedAt = store.view().revision();
        var made = new WatchDispatcher(
                ring.apply(joinedAt), HistorySource.of(store), member, limits, electionTimeoutNanos, around);
        watching = made;
        return made;
    }
}
