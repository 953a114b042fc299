package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.ctl.backup.revert.Step;
import dev.cetera.ctl.print.RangeEnds;
import java.io.IOException;
import java.util.ArrayList;

/// Builds the one transaction of an import. Stateless.
///
/// Up to etcd's default for `--max-txn-ops`, it compares the revision of each key. Beyond that, the operations are
/// nested in groups, under one comparison of the whole prefix. That misses deletes, so the caller must check the
/// result. No comparison is nested, because one that fails would not stop the other groups.
public final class ImportTransaction {
    /// The most that Cetera takes with default flags: 31 groups, which leave each the 97 operations that etcd allows
    /// it, and stay below 2,048 operations and comparisons in all.
    public static final int MAX_CHANGES = 1984;

    private static final int MAX_FLAT_CHANGES = 128;
    private static final int GROUP_CHANGES = 64;

    /// Bounds the heap. The cluster decides on smaller requests, because its limit may have been raised.
    private static final long MAX_BYTES = 32 << 20;

    private ImportTransaction() {}

    /// Returns false if no cluster needs to be asked whether it takes the plan in one request.
    public static boolean mayFit(ImportPlan plan) {
        return plan.size() <= MAX_CHANGES && plan.newBytes() <= MAX_BYTES;
    }

    static boolean isNested(ImportPlan plan) {
        return plan.size() > MAX_FLAT_CHANGES;
    }

    /// Returns the transaction, which fails if the plan's keys were written meanwhile.
    ///
    /// @param revision the last one at which the plan is known to hold
    public static TxnRequest of(ImportPlan plan, ByteString prefix, long revision) throws IOException {
        var steps = new ArrayList<Step>();
        plan.changes().forEach(change -> steps.add(change.toStep()));
        var txn = TxnRequest.newBuilder();
        if (!isNested(plan)) {
            steps.forEach(step -> txn.addCompare(step.comparison()).addSuccess(step.operation()));
            return txn.build();
        }
        txn.addCompare(Compare.newBuilder()
                .setKey(RangeEnds.prefixStart(prefix))
                .setRangeEnd(RangeEnds.prefixEnd(prefix))
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.LESS)
                .setModRevision(revision + 1));
        for (int start = 0; start < steps.size(); start += GROUP_CHANGES) {
            var group = TxnRequest.newBuilder();
            steps.subList(start, Math.min(steps.size(), start + GROUP_CHANGES))
                    .forEach(step -> group.addSuccess(step.operation()));
            txn.addSuccess(RequestOp.newBuilder().setRequestTxn(group));
        }
        return txn.build();
    }
}
