package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.StageListener;

/// The callback of a proposal whose stages are reported to a [StageListener]. Thread-safe.
final class TimedProposal<T> implements Callback<T> {
    private final Callback<T> callback;
    private final StageListener listener;
    private final TimeSource time;
    private final SyncHistory syncs;
    private final long proposedNanos;
    private volatile long submittedNanos;

    TimedProposal(Callback<T> callback, StageListener listener, TimeSource time, SyncHistory syncs) {
        this.callback = callback;
        this.listener = listener;
        this.time = time;
        this.syncs = syncs;
        this.proposedNanos = time.nanos();
        this.submittedNanos = proposedNanos;
    }

    /// Records that raft has appended or forwarded the proposal.
    void onSubmitted() {
        submittedNanos = time.nanos();
        listener.stageEnded("queue", proposedNanos, submittedNanos);
    }

    void onApplied(long index, long startNanos, long endNanos) {
        listener.stageEnded("raft", submittedNanos, startNanos);
        var sync = syncs.find(index, submittedNanos);
        if (sync != null) {
            listener.stageEnded("fsync", sync.startNanos(), sync.endNanos());
        }
        listener.stageEnded("apply", startNanos, endNanos);
    }

    @Override
    public void onSuccess(T value) {
        callback.onSuccess(value);
    }

    @Override
    public void onError(Refusal refusal) {
        callback.onError(refusal);
    }
}
