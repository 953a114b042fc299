package dev.cetera.ctl.backup.revert;

import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.rpc.RpcException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Carries out the steps of a [RevertPlan] in batches. Each transaction requires that its keys are unchanged since the
/// plan, so it never overwrites a concurrent write, and can be sent again after a timeout. A batch that fails is
/// halved until the keys that cause the failure are alone. Confined to one thread.
public final class Reverter {
    /// Half of etcd's default for `--max-txn-ops`, and a third of that for `--max-request-bytes`.
    private static final int BATCH_STEPS = 64;

    private static final int BATCH_BYTES = 512 << 10;

    /// Why a step was not carried out.
    public enum Obstacle {
        /// The key was written after the plan.
        CHANGED,
        LEASE_ENDED,
        /// Even a put of the key exceeds the cluster's request limit.
        TOO_LARGE
    }

    private final LivePrefix cluster;
    private final BiConsumer<Step, Obstacle> obstacleListener;
    private final List<Step> batch = new ArrayList<>();
    private final boolean isTrial;
    private int batchBytes;
    private long reverted;
    private long failed;
    private long skipped;

    public Reverter(LivePrefix cluster, BiConsumer<Step, Obstacle> obstacleListener) {
        this(cluster, obstacleListener, false);
    }

    private Reverter(LivePrefix cluster, BiConsumer<Step, Obstacle> obstacleListener, boolean isTrial) {
        this.cluster = cluster;
        this.obstacleListener = obstacleListener;
        this.isTrial = isTrial;
    }

    /// Returns a reverter whose comparisons all fail. It writes nothing, and the cluster still checks the size and the
    /// permissions of each batch.
    public static Reverter trial(LivePrefix cluster, BiConsumer<Step, Obstacle> obstacleListener) {
        return new Reverter(cluster, obstacleListener, true);
    }

    /// Carries out a plan.
    ///
    /// @throws RpcException if the cluster fails, in which case some steps may be done
    public void apply(RevertPlan plan) throws IOException {
        plan.forEach(this::add);
        flush();
    }

    /// Adds a step to the batch, after committing the batch if it is full.
    public void add(Step step) {
        if (step.action() != Step.Action.SKIP) {
            int bytes = step.past().getSerializedSize() + step.past().getKey().size();
            if (batch.size() == BATCH_STEPS || batchBytes + bytes > BATCH_BYTES) {
                flush();
            }
            batch.add(step);
            batchBytes += bytes;
        }
    }

    /// Returns the number of keys that are known to have their past state.
    public long reverted() {
        return reverted;
    }

    /// Returns the number of keys that were changed meanwhile or are too large.
    public long failed() {
        return failed;
    }

    /// Returns the number of keys whose lease has ended since the plan.
    public long skipped() {
        return skipped;
    }

    /// Commits the batch.
    public void flush() {
        if (!batch.isEmpty()) {
            commit(batch);
        }
        batch.clear();
        batchBytes = 0;
    }

    private void commit(List<Step> steps) {
        var obstacle = tryCommit(steps);
        if (obstacle == null) {
            reverted += steps.size();
        } else if (steps.size() > 1) {
            commit(steps.subList(0, steps.size() / 2));
            commit(steps.subList(steps.size() / 2, steps.size()));
        } else {
            if (obstacle == Obstacle.LEASE_ENDED) {
                skipped++;
            } else {
                failed++;
            }
            obstacleListener.accept(steps.getFirst(), obstacle);
        }
    }

    private @Nullable Obstacle tryCommit(List<Step> steps) {
        var txn = TxnRequest.newBuilder();
        for (var step : steps) {
            txn.addCompare(isTrial ? step.comparison().setModRevision(-1) : step.comparison());
            txn.addSuccess(step.operation());
        }
        try {
            if (isTrial) {
                var _ = cluster.commit(txn.build());
                return null;
            }
            boolean succeeded = steps.size() == 1
                    ? commitAlone(steps.getFirst(), txn.build())
                    : cluster.commit(txn.build()).getSucceeded();
            return succeeded ? null : Obstacle.CHANGED;
        } catch (RpcException e) {
            if (LivePrefix.isLeaseNotFound(e)) {
                return Obstacle.LEASE_ENDED;
            }
            if (LivePrefix.isTooLarge(e)) {
                return Obstacle.TOO_LARGE;
            }
            throw e;
        }
    }

    /// Returns whether the key has its past state afterwards.
    private boolean commitAlone(Step step, TxnRequest txn) {
        try {
            return cluster.commit(txn).getSucceeded()
                    || isReverted(step, cluster.get(step.past().getKey(), 0));
        } catch (RpcException e) {
            if (step.action() == Step.Action.DELETE || !LivePrefix.isTooLarge(e)) {
                throw e;
            }
            return putWithoutComparison(step);
        }
    }

    /// Restores a value that fits into a put but not into a transaction. The key is compared before and after the put.
    /// If another client has written it in between, that write is restored.
    private boolean putWithoutComparison(Step step) {
        var key = step.past().getKey();
        var live = cluster.get(key, 0);
        if (live.getModRevision() != step.modRevision()) {
            return isReverted(step, live);
        }
        long revision = cluster.put(step.operation().getRequestPut());
        var replaced = cluster.get(key, revision - 1);
        if (replaced.getModRevision() == step.modRevision()) {
            return true;
        }
        var action = replaced.getModRevision() == 0 ? Step.Action.DELETE : Step.Action.CHANGE;
        var _ = tryCommit(List.of(new Step(action, replaced, revision)));
        return false;
    }

    /// Whether the key has its past state anyway, as after an attempt whose response was lost.
    private static boolean isReverted(Step step, KeyValue live) {
        boolean exists = live.getModRevision() != 0;
        return step.action() == Step.Action.DELETE ? !exists : exists && Step.isSame(step.past(), live);
    }
}
