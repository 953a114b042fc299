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
/// Guarded by its own lock, which only the applier (for each revision) and [#attach] (once) acquire.
///
/// No revision is lost or duplicated at the join, because the applier makes a revision visible in the store before
/// publishing it here. Every revision published before the join is thus already in the store and is not above the
/// ring's first revision. One that is visible at the join but published later is recognized by its number and skipped.
public final class WatchFeed implements ChangeListener {
    @GuardedBy("this")
    private @Nullable WatchDispatcher dispatcher;

    @GuardedBy("this")
    private long attachedRevision;

    /// Publishes a revision. Only the applier calls this, in order, after the revision is visible in the store and
    /// before any client response.
    @Override
    public synchronized void accept(Changes changes) {
        if (dispatcher != null && changes.revision() > attachedRevision) {
            dispatcher.publish(changes);
        }
    }

    /// Restarts the dispatcher, if one has joined; one that joins later starts from the new contents anyway. Only
    /// the applier calls this.
    @Override
    public synchronized void onResync(long revision) {
        if (dispatcher != null) {
            dispatcher.restart(revision);
        }
    }

    /// Creates the dispatcher that receives all later changes. The caller must drive it.
    ///
    /// @param ringFactory creates an empty ring that starts after the given revision
    /// @param electionTimeoutNanos the interval between leader checks
    public synchronized WatchDispatcher attach(
            Store store,
            LongFunction<EventRing> ringFactory,
            WatchContext context,
            WatchLimits limits,
            long electionTimeoutNanos,
            WatchDispatcher.Environment environment) {
        attachedRevision = store.view().revision();
        var newDispatcher = new WatchDispatcher(
                ringFactory.apply(attachedRevision),
                HistorySource.of(store),
                context,
                limits,
                electionTimeoutNanos,
                environment);
        dispatcher = newDispatcher;
        return newDispatcher;
    }
}
