package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.Compare.CompareResult;
import dev.cetera.api.etcdserverpb.Compare.CompareTarget;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.workload.Profile.HistoricalReads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Generates random transactions with several comparisons, ranges, puts, deletes and nested transactions. A branch that
/// puts a key does not put it again or delete it, which etcd would reject, except in an occasional transaction that is
/// meant to be rejected.
final class TxnGenerator {
    /// The maximum nesting depth below the outermost transaction.
    private static final int MAX_DEPTH = 2;

    /// The server's limit on operations per transaction.
    private static final int MAX_OPS = 128;

    private static final CompareResult[] COMPARE_RESULTS = {
        CompareResult.EQUAL, CompareResult.GREATER, CompareResult.LESS, CompareResult.NOT_EQUAL
    };

    private final HistoricalReads historicalReads;
    private final Keyspace keys;
    private final ObservedState observedState;
    private final RequestGenerator requests;
    private final Random random;

    TxnGenerator(
            HistoricalReads historicalReads,
            Keyspace keys,
            ObservedState observedState,
            RequestGenerator requests,
            Random random) {
        this.historicalReads = historicalReads;
        this.keys = keys;
        this.observedState = observedState;
        this.requests = requests;
        this.random = random;
    }

    /// The keys that a branch and its enclosing branches already write.
    private static final class Writes {
        final TreeSet<ByteString> puts = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        final List<Keyspace.Range> deletes = new ArrayList<>();

        /// The keys that the sibling branch puts, which this branch may also put.
        final TreeSet<ByteString> shared = new TreeSet<>(ByteString.unsignedLexicographicalComparator());

        boolean admitPut(ByteString key) {
            return deletes.stream().noneMatch(range -> range.covers(key)) && (shared.remove(key) || puts.add(key));
        }

        boolean admitDelete(Keyspace.Range range) {
            return puts.stream().noneMatch(range::covers) && deletes.add(range);
        }
    }

    TxnRequest next() {
        if (random.nextInt(40) == 0) {
            return malformed();
        }
        return switch (random.nextInt(7)) {
            case 0 -> readOnly();
            case 1 -> historicalReads == HistoricalReads.ALLOWED ? compareOnly() : readOnly();
            default -> {
                var success = new Writes();
                var failure = new Writes();
                yield txn(success, () -> failure, 0);
            }
        };
    }

    /// Returns a transaction that increments a counter unless it was modified since it was read.
    static TxnRequest increment(ByteString counter, long modRevision, long value) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(counter)
                        .setTarget(CompareTarget.MOD)
                        .setModRevision(modRevision))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(counter)
                                .setValue(ByteString.copyFromUtf8(Long.toString(value + 1)))))
                .build();
    }

    /// Returns a transaction with one valid put and a defect that makes the whole request invalid.
    private TxnRequest malformed() {
        var key = keys.key();
        var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(requests.put(key)));
        switch (random.nextInt(5)) {
            case 0 -> txn.addSuccess(RequestOp.newBuilder().setRequestPut(requests.put(key)));
            case 1 -> {
                var sameKey = new Keyspace.Range(key, ByteString.EMPTY);
                txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(requests.delete(sameKey)));
            }
            case 2 -> txn.addFailure(RequestOp.newBuilder().setRequestPut(requests.put(ByteString.EMPTY)));
            case 3 -> {
                var conflictingPut = PutRequest.newBuilder()
                        .setKey(key)
                        .setIgnoreValue(true)
                        .setValue(ByteString.copyFromUtf8("ignored"));
                txn.addFailure(RequestOp.newBuilder().setRequestPut(conflictingPut));
            }
            default -> txn.addAllSuccess(Collections.nCopies(MAX_OPS, readAllKeys(false)));
        }
        return txn.build();
    }

    /// Returns a transaction with only a compare.
    private TxnRequest compareOnly() {
        return TxnRequest.newBuilder().addCompare(compare()).build();
    }

    private TxnRequest readOnly() {
        var txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(2); i > 0; i--) {
            txn.addCompare(compare());
        }
        for (int i = 1 + random.nextInt(3); i > 0; i--) {
            txn.addSuccess(read());
        }
        for (int i = random.nextInt(2); i > 0; i--) {
            txn.addFailure(read());
        }
        if (random.nextInt(3) == 0) {
            // One serializable range must not make the whole transaction serializable.
            txn.addSuccess(readAllKeys(true)).addSuccess(readAllKeys(false));
        }
        return txn.build();
    }

    /// Returns a transaction that may write.
    ///
    /// @param failure supplies the writes that constrain the failure branch, once the success branch is complete
    private TxnRequest txn(Writes success, Supplier<Writes> failure, int depth) {
        var txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(3); i > 0; i--) {
            txn.addCompare(compare());
        }
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            txn.addSuccess(op(success, depth));
        }
        var failureWrites = failure.get();
        for (int i = random.nextInt(3); i > 0; i--) {
            txn.addFailure(op(failureWrites, depth));
        }
        return txn.build();
    }

    /// Returns a nested transaction. The writes of both its branches count for the enclosing ones. Its branches may
    /// put the same key, because only one of them runs.
    private TxnRequest nested(Writes writes, int depth) {
        var earlierPuts = new TreeSet<>(writes.puts);
        var txn = txn(
                writes,
                () -> {
                    writes.shared.addAll(writes.puts);
                    writes.shared.removeAll(earlierPuts);
                    return writes;
                },
                depth);
        writes.shared.clear();
        return txn;
    }

    private RequestOp op(Writes writes, int depth) {
        return switch (random.nextInt(10)) {
            case 0, 1, 2, 3 -> {
                var key = keys.key();
                yield writes.admitPut(key)
                        ? RequestOp.newBuilder()
                                .setRequestPut(requests.put(key))
                                .build()
                        : readInWriteTxn();
            }
            case 4, 5 -> {
                var range = keys.writableRange();
                yield writes.admitDelete(range)
                        ? RequestOp.newBuilder()
                                .setRequestDeleteRange(requests.delete(range))
                                .build()
                        : readInWriteTxn();
            }
            case 6 ->
                depth < MAX_DEPTH
                        ? RequestOp.newBuilder()
                                .setRequestTxn(nested(writes, depth + 1))
                                .build()
                        : readInWriteTxn();
            default -> readInWriteTxn();
        };
    }

    private RequestOp read() {
        return RequestOp.newBuilder().setRequestRange(requests.range()).build();
    }

    /// Returns a read of all keys at the current revision.
    private static RequestOp readAllKeys(boolean serializable) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder()
                        .setKey(Keyspace.UNBOUNDED)
                        .setRangeEnd(Keyspace.UNBOUNDED)
                        .setSerializable(serializable))
                .build();
    }

    /// Returns a read for a transaction that may write.
    private RequestOp readInWriteTxn() {
        var range = requests.range();
        return historicalReads == HistoricalReads.ALLOWED
                ? RequestOp.newBuilder().setRequestRange(range).build()
                : RequestOp.newBuilder()
                        .setRequestRange(range.toBuilder().clearRevision())
                        .build();
    }

    private Compare compare() {
        var range = random.nextInt(4) == 0 ? keys.randomRange() : new Keyspace.Range(keys.key(), ByteString.EMPTY);
        var observed = observedState.lastKeyValue(range.key());
        var compare = Compare.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setResult(COMPARE_RESULTS[random.nextInt(COMPARE_RESULTS.length)]);
        switch (random.nextInt(5)) {
            case 0 -> compare.setTarget(CompareTarget.VERSION).setVersion(randomNear(observed.getVersion()));
            case 1 ->
                compare.setTarget(CompareTarget.CREATE).setCreateRevision(randomNear(observed.getCreateRevision()));
            case 2 -> compare.setTarget(CompareTarget.MOD).setModRevision(randomNear(observed.getModRevision()));
            case 3 -> compare.setTarget(CompareTarget.VALUE).setValue(keys.compareValue(observed.getValue()));
            default ->
                compare.setTarget(CompareTarget.LEASE)
                        .setLease(random.nextBoolean() ? observed.getLease() : observedState.randomLease());
        }
        return compare.build();
    }

    private long randomNear(long value) {
        return Math.max(0, value + random.nextInt(3) - 1);
    }
}
