package dev.cetera.node.task;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.config.Retention;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.Store;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Proposes automatic compactions on the leader. Every member samples revisions, so that a new leader knows where the
/// retention period starts.
///
/// Confined to the scheduler thread, except for the proposal callbacks.
final class AutoCompaction {
    private static final Log LOG = Log.of("compactor");

    private final @Nullable Compactor compactor;
    private final Store store;
    private final Supplier<Status> status;
    private final Proposer proposer;

    AutoCompaction(Retention retention, Store store, TimeSource time, Supplier<Status> status, Proposer proposer) {
        this.compactor = Compactor.of(retention, time.nanos());
        this.store = store;
        this.status = status;
        this.proposer = proposer;
    }

    void tick(long nowNanos) {
        if (compactor == null) {
            return;
        }
        var role = status.get().role() == Role.LEADER ? Compactor.Role.ACTIVE : Compactor.Role.PASSIVE;
        long revision = compactor.dueRevision(nowNanos, store.view().revision(), role);
        if (revision > 0) {
            compact(compactor, revision);
        }
    }

    private void compact(Compactor policy, long revision) {
        LOG.notice("Starting auto-compaction at revision " + revision + " (retention: " + policy.retention() + ")");
        var request = InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision));
        proposer.propose(request, new Callback<>() {
            @Override
            public void onSuccess(Outcome<?> outcome) {
                switch (outcome) {
                    case Outcome.Success<?> _ -> succeeded();
                    case Outcome.Refused<?>(var error) -> onError(error);
                }
            }

            @Override
            public void onError(Refusal error) {
                if (error == Refusal.COMPACTED) {
                    succeeded(); // already compacted by another request
                    return;
                }
                policy.failed();
                LOG.notice("Failed auto-compaction at revision " + revision + " (" + error.text() + ")");
                LOG.notice("Retry after " + GoDuration.format(policy.retryNanos()));
            }

            private void succeeded() {
                policy.succeeded();
                LOG.notice("Finished auto-compaction at revision " + revision);
            }
        });
    }
}
