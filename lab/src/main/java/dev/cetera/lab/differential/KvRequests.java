package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import java.util.Collections;
import java.util.List;

/// Generates requests of the KV and Watch services. Not thread-safe.
final class KvRequests {
    private static final int MAX_DEPTH = 3;

    /// The default of `--max-txn-ops`.
    private static final int MAX_TXN_OPS = 128;

    private final Values values;
    private final boolean smallQuota;

    KvRequests(Values values, boolean smallQuota) {
        this.values = values;
        this.smallQuota = smallQuota;
    }

    Request next() {
        int choice = values.nextInt(100);
        if (choice < 28) {
            return new Request("Put", values.percentChance(3) ? largePut() : put());
        } else if (choice < 44) {
            return new Request("Range", range());
        } else if (choice < 48) {
            return new Request("RangeStream", range());
        } else if (choice < 55) {
            return new Request("DeleteRange", delete());
        } else if (choice < 88) {
            return new Request("Txn", values.percentChance(1) ? longTxn() : txn(1));
        } else if (choice < 96) {
            return new Request("Watch", watch());
        }
        return new Request(
                "Compact",
                CompactionRequest.newBuilder()
                        .setRevision(values.revision())
                        .setPhysical(values.percentChance(50))
                        .build());
    }

    private PutRequest put() {
        values.countWrite();
        var put = PutRequest.newBuilder().setKey(values.key()).setPrevKv(values.percentChance(30));
        put.setIgnoreValue(values.percentChance(8)).setIgnoreLease(values.percentChance(8));
        if (!put.getIgnoreValue() || values.percentChance(15)) {
            put.setValue(values.value());
        }
        if (values.percentChance(put.getIgnoreLease() ? 10 : 25)) {
            put.setLease(values.leaseId());
        }
        return put.build();
    }

    /// Returns a put that exceeds the small quota, the request size limit, or gRPC's message limit as well.
    private PutRequest largePut() {
        int length = smallQuota && values.percentChance(75) ? 1_550_000 : values.oneOf(List.of(1_600_000, 2_200_000));
        ByteString value = Placeholders.largeValue(length);
        return PutRequest.newBuilder().setKey(values.key()).setValue(value).build();
    }

    private RangeRequest range() {
        Values.Range keys = values.range();
        var range = RangeRequest.newBuilder().setKey(keys.key()).setRangeEnd(keys.end());
        range.setSerializable(values.percentChance(25))
                .setKeysOnly(values.percentChance(15))
                .setCountOnly(values.percentChance(10));
        if (values.percentChance(30)) {
            range.setLimit(values.smallNumber());
        }
        if (values.percentChance(20)) {
            range.setRevision(values.revision());
        }
        if (values.percentChance(35)) {
            range.setSortOrderValue(values.enumNumber(3)).setSortTargetValue(values.enumNumber(5));
        }
        if (values.percentChance(20)) {
            range.setMinModRevision(revisionFilter()).setMaxModRevision(revisionFilter());
            range.setMinCreateRevision(revisionFilter()).setMaxCreateRevision(revisionFilter());
        }
        return range.build();
    }

    private long revisionFilter() {
        return values.percentChance(35) ? values.revision() : 0;
    }

    private DeleteRangeRequest delete() {
        Values.Range keys = values.range();
        return DeleteRangeRequest.newBuilder()
                .setKey(keys.key())
                .setRangeEnd(keys.end())
                .setPrevKv(values.percentChance(40))
                .build();
    }

    private TxnRequest txn(int depth) {
        var txn = TxnRequest.newBuilder();
        for (int i = values.oneOf(List.of(0, 0, 1, 1, 2)); i > 0; i--) {
            txn.addCompare(compare());
        }
        for (int i = values.nextInt(4); i > 0; i--) {
            txn.addSuccess(operation(depth));
        }
        for (int i = txn.getCompareCount() > 0 || values.percentChance(15) ? values.nextInt(3) : 0; i > 0; i--) {
            txn.addFailure(operation(depth));
        }
        return txn.build();
    }

    /// Returns a transaction at or just above the operation limit.
    private TxnRequest longTxn() {
        var read = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(values.key()))
                .build();
        return TxnRequest.newBuilder()
                .addAllSuccess(Collections.nCopies(MAX_TXN_OPS + values.nextInt(2), read))
                .build();
    }

    private RequestOp operation(int depth) {
        var operation = RequestOp.newBuilder();
        int choice = values.nextInt(100);
        if (choice < 42) {
            operation.setRequestPut(put());
        } else if (choice < 68) {
            operation.setRequestRange(range());
        } else if (choice < 85) {
            operation.setRequestDeleteRange(delete());
        } else if (choice < 99) {
            operation.setRequestTxn(depth < MAX_DEPTH ? txn(depth + 1) : TxnRequest.getDefaultInstance());
        }
        return operation.build();
    }

    private Compare compare() {
        Values.Range keys =
                values.percentChance(60) ? new Values.Range(values.key(), ByteString.EMPTY) : values.range();
        var compare = Compare.newBuilder().setKey(keys.key()).setRangeEnd(keys.end());
        compare.setResultValue(values.enumNumber(4)).setTargetValue(values.enumNumber(5));
        // The operand sometimes belongs to another target, or is missing.
        switch (values.percentChance(10) ? values.nextInt(6) : compare.getTargetValue()) {
            case Compare.CompareTarget.VERSION_VALUE -> compare.setVersion(values.smallNumber());
            case Compare.CompareTarget.CREATE_VALUE -> compare.setCreateRevision(values.revision());
            case Compare.CompareTarget.MOD_VALUE -> compare.setModRevision(values.revision());
            case Compare.CompareTarget.VALUE_VALUE -> compare.setValue(values.value());
            case Compare.CompareTarget.LEASE_VALUE -> compare.setLease(values.percentChance(50) ? 0 : values.leaseId());
            default -> compare.clearTargetUnion();
        }
        return compare.build();
    }

    private WatchRequest watch() {
        Values.Range keys = values.range();
        var create = WatchCreateRequest.newBuilder().setKey(keys.key()).setRangeEnd(keys.end());
        create.setPrevKv(values.percentChance(40))
                .setFragment(values.percentChance(10))
                .setProgressNotify(values.percentChance(10));
        if (values.percentChance(60)) {
            create.setStartRevision(values.revision());
        }
        if (values.percentChance(20)) {
            create.setWatchId(values.smallNumber());
        }
        while (values.percentChance(20)) {
            create.addFiltersValue(values.enumNumber(2));
        }
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }
}
