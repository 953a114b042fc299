package dev.cetera.lab.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class WorkloadTest {
    @Test
    void everyKindOfRequestOccurs() {
        var cluster = new FakeCluster(
                        FakeCluster.defaultProfile(1)
                                .with(OperationKind.COMPACT, 1)
                                .withAdminOperations(),
                        1)
                .run(40);

        var outcomeCounts = cluster.workload.outcomeCounts();
        for (var kind : OperationKind.values()) {
            var counts = outcomeCounts.row(kind);
            switch (kind) {
                case COUNT -> assertThat(cluster.workload.counts()).isNotEmpty();
                case ACCOUNT ->
                    assertThat(counts.succeeded()).as("without users").isZero();
                case MOVE_LEADER -> assertThat(counts.rejected()).isPositive();
                default -> assertThat(counts.succeeded()).as(kind.toString()).isPositive();
            }
        }
        assertThat(outcomeCounts.events()).isPositive();
        assertThat(outcomeCounts.streams()).isGreaterThan(outcomeCounts.watches());
    }

    @Test
    void txnsUseEveryCompareKindAndNestTwoDeep() {
        var history = new FakeCluster(FakeCluster.defaultProfile(2), 2).run(20).history();
        var targets = EnumSet.noneOf(Compare.CompareTarget.class);
        var results = EnumSet.noneOf(Compare.CompareResult.class);
        var ops = EnumSet.noneOf(RequestOp.RequestCase.class);
        int maxDepth = 0;
        int rangeCompares = 0;
        for (var operation : history.operations()) {
            if (operation.request() instanceof TxnRequest txn) {
                maxDepth = Math.max(maxDepth, depth(txn));
                for (var compare : txn.getCompareList()) {
                    targets.add(compare.getTarget());
                    results.add(compare.getResult());
                    rangeCompares += compare.getRangeEnd().isEmpty() ? 0 : 1;
                }
                txn.getSuccessList().forEach(op -> ops.add(op.getRequestCase()));
            }
        }
        assertThat(targets).hasSize(5);
        assertThat(results).hasSize(4);
        assertThat(rangeCompares).isPositive();
        assertThat(maxDepth).isEqualTo(2);
        assertThat(ops).hasSize(4);
    }

    private static int depth(TxnRequest txn) {
        int maxDepth = 0;
        for (var op : concat(txn.getSuccessList(), txn.getFailureList())) {
            maxDepth = Math.max(maxDepth, op.hasRequestTxn() ? 1 + depth(op.getRequestTxn()) : 0);
        }
        return maxDepth;
    }

    private static List<RequestOp> concat(List<RequestOp> first, List<RequestOp> second) {
        var combined = new ArrayList<>(first);
        combined.addAll(second);
        return combined;
    }

    @Test
    void etcdProfileHasNoHistoricalReadsInWriteTxns() {
        var profile = FakeCluster.defaultProfile(15);
        assertThat(countHistoricalReads(new FakeCluster(profile, 15).run(20).history()))
                .isPositive();
        assertThat(countHistoricalReads(
                        new FakeCluster(profile.forEtcd(), 15).run(20).history()))
                .isZero();
    }

    private static long countHistoricalReads(History history) {
        return history.operations().stream()
                .filter(operation -> operation.request() instanceof TxnRequest txn && !isReadOnly(txn))
                .filter(operation -> hasHistoricalRead((TxnRequest) operation.request()))
                .count();
    }

    private static boolean isReadOnly(TxnRequest txn) {
        return concat(txn.getSuccessList(), txn.getFailureList()).stream().allMatch(RequestOp::hasRequestRange);
    }

    private static boolean hasHistoricalRead(TxnRequest txn) {
        return concat(txn.getSuccessList(), txn.getFailureList()).stream()
                .anyMatch(op -> op.getRequestRange().getRevision() != 0 || hasHistoricalRead(op.getRequestTxn()));
    }

    @Test
    void etcdProfileHasNoCompareOnlyTxns() {
        var profile = FakeCluster.defaultProfile(15);
        assertThat(countCompareOnlyTxns(new FakeCluster(profile, 15).run(20).history()))
                .isPositive();
        assertThat(countCompareOnlyTxns(
                        new FakeCluster(profile.forEtcd(), 15).run(20).history()))
                .isZero();
    }

    private static long countCompareOnlyTxns(History history) {
        return history.operations().stream()
                .filter(operation -> operation.request() instanceof TxnRequest txn
                        && concat(txn.getSuccessList(), txn.getFailureList()).isEmpty())
                .count();
    }

    @Test
    void theSameSeedMakesTheSameHistory() {
        var profile = FakeCluster.defaultProfile(3).withAdminOperations();
        var first = new FakeCluster(profile, 3).run(20).history();

        assertThat(new FakeCluster(profile, 3).run(20).history()).isEqualTo(first);
        assertThat(new FakeCluster(profile, 4).run(20).history()).isNotEqualTo(first);
    }

    @Test
    void callsOfOneClientDoNotOverlap() {
        var history = new FakeCluster(FakeCluster.defaultProfile(5), 5).run(30).history();
        var lastEndByClient = new TreeMap<Integer, Long>();
        long previousCallNanos = 0;
        for (var operation : history.operations()) {
            assertThat(operation.startNanos()).isGreaterThanOrEqualTo(previousCallNanos);
            assertThat(operation.startNanos())
                    .isGreaterThanOrEqualTo(lastEndByClient.getOrDefault(operation.client(), 0L));
            previousCallNanos = operation.startNanos();
            if (!(operation.outcome() instanceof Outcome.Unknown)) {
                lastEndByClient.put(operation.client(), operation.endNanos());
            }
        }
    }

    @Test
    void callWithoutResponseIsUnknownAndTheClientFailsOver() {
        var cluster = new FakeCluster(FakeCluster.defaultProfile(6), 6);
        cluster.member1.dropsResponses = true;
        var history = cluster.run(20).end().history();

        assertThat(cluster.workload.isIdle()).isTrue();
        assertThat(history.operations())
                .anyMatch(operation -> operation.member().equals("one"));
        for (var operation : history.operations()) {
            if (operation.member().equals("one")) {
                assertThat(operation.outcome()).isInstanceOf(Outcome.Unknown.class);
                assertThat(operation.endNanos()).isEqualTo(Operation.NEVER);
            }
        }
        assertThat(history.operations())
                .anyMatch(operation -> operation.outcome() instanceof Outcome.Succeeded
                        && operation.request() instanceof LeaseKeepAliveRequest);
    }

    @Test
    void transportFailureGivesAnUnknownOutcome() {
        var cluster = new FakeCluster(FakeCluster.defaultProfile(7), 7);
        cluster.member1.failure = Status.UNAVAILABLE.withDescription("io exception");
        cluster.member2.failure = Status.UNAVAILABLE.withDescription("io exception");
        var history = cluster.run(10).history();

        assertThat(history.operations())
                .isNotEmpty()
                .allSatisfy(operation -> assertThat(operation.outcome()).isInstanceOf(Outcome.Unknown.class));
    }

    @Test
    void etcdErrorsAreRecordedAsRefused() {
        var history = new FakeCluster(FakeCluster.defaultProfile(8).withAdminOperations(), 8)
                .run(40)
                .history();
        var texts = history.operations().stream()
                .map(Operation::outcome)
                .filter(Outcome.Rejected.class::isInstance)
                .map(outcome -> ((Outcome.Rejected) outcome).text())
                .toList();

        assertThat(texts)
                .contains(Refusal.FUTURE_REVISION.text(), Refusal.LEASE_NOT_FOUND.text(), Refusal.LEASE_EXISTS.text());
    }

    @Test
    void nonEmptyValuesAreUnique() {
        var history = new FakeCluster(FakeCluster.defaultProfile(9).with(OperationKind.COUNT, 0), 9)
                .run(20)
                .history();
        var values = new ArrayList<ByteString>();
        history.operations().forEach(operation -> collectValues(operation.request(), values));
        values.removeIf(ByteString::isEmpty);

        assertThat(values).hasSizeGreaterThan(100).doesNotHaveDuplicates();
    }

    private static void collectValues(Message request, List<ByteString> values) {
        switch (request) {
            case PutRequest put -> {
                if (!put.getIgnoreValue()) {
                    values.add(put.getValue());
                }
            }
            case TxnRequest txn ->
                concat(txn.getSuccessList(), txn.getFailureList()).forEach(op -> {
                    collectValues(op.getRequestPut(), values);
                    collectValues(op.getRequestTxn(), values);
                });
            default -> {}
        }
    }

    @Test
    void counterValueLiesBetweenAcknowledgedAndAttemptedIncrements() {
        var cluster = new FakeCluster(FakeCluster.defaultProfile(10).with(OperationKind.COUNT, 40), 10);
        cluster.member1.dropsResponses = true;
        cluster.run(20).end();

        assertThat(cluster.workload.counts()).isNotEmpty().allSatisfy((counter, count) -> {
            var kv = cluster.store.keysAt(Long.MAX_VALUE).get(counter);
            long value = kv == null ? 0 : Long.parseLong(kv.getValue().toStringUtf8());
            assertThat(value).isBetween(count.acknowledged(), count.acknowledged() + count.unknown());
        });
    }

    @Test
    void workloadRenewsLeasesWithKeepAlive() {
        var history = new FakeCluster(FakeCluster.defaultProfile(11).with(OperationKind.KEEP_ALIVE, 20), 11)
                .run(20)
                .history();
        var renewals = history.operations().stream()
                .filter(operation -> operation.request() instanceof LeaseKeepAliveRequest)
                .toList();

        assertThat(renewals).hasSizeGreaterThan(10);
        assertThat(renewals)
                .anyMatch(renewal -> renewal.outcome() instanceof Outcome.Succeeded(Message response)
                        && response instanceof LeaseKeepAliveResponse keepAlive
                        && keepAlive.getTTL() > 0
                        && keepAlive.getID() == ((LeaseKeepAliveRequest) renewal.request()).getID());
    }

    @Test
    void snapshotListenerGetsAllChunksConcatenated() {
        var snapshots = new ArrayList<String>();
        var cluster = new FakeCluster(FakeCluster.defaultProfile(12).with(OperationKind.SNAPSHOT, 10), 12);
        cluster.workload.onSnapshot((member, snapshot) -> snapshots.add(member + " " + snapshot.toStringUtf8()));
        cluster.run(20);

        assertThat(snapshots).contains("one databasechecksum", "two databasechecksum");
    }

    @Test
    void finalReadIsRetriedUntilAMemberResponds() {
        var cluster = new FakeCluster(FakeCluster.defaultProfile(14), 14).run(5).end();
        cluster.member1.failure = Status.UNAVAILABLE;
        cluster.member2.failure = Status.UNAVAILABLE;
        cluster.workload.readAll();
        cluster.scheduler.advance(5 * FakeScheduler.SECOND);
        assertThat(cluster.workload.isIdle()).isFalse();

        cluster.member1.failure = null;
        cluster.scheduler.advance(5 * FakeScheduler.SECOND);
        assertThat(cluster.workload.isIdle()).isTrue();
        assertThat(cluster.history().operations().getLast().outcome())
                .isInstanceOfSatisfying(
                        Outcome.Succeeded.class,
                        outcome -> assertThat(((RangeResponse) outcome.response()).getKvsList())
                                .isEqualTo(List.copyOf(
                                        cluster.store.keysAt(Long.MAX_VALUE).values())));
    }

    @Test
    void faultFreePhaseHasNoMoveLeaderDefragmentOrTimeout() {
        var profile = FakeCluster.defaultProfile(16)
                .with(OperationKind.MOVE_LEADER, 100)
                .with(OperationKind.DEFRAGMENT, 100);
        var cluster = new FakeCluster(profile, 16).run(5);
        cluster.workload.disableDisruptions();
        int operationsBefore = cluster.history().operations().size();
        cluster.scheduler.advance(5 * FakeScheduler.SECOND);
        cluster.member1.dropsResponses = true;
        cluster.member2.dropsResponses = true;
        cluster.scheduler.advance(20 * FakeScheduler.SECOND);

        assertThat(cluster.end().workload.isIdle()).isFalse();
        var operations = cluster.history().operations();
        assertThat(operations.subList(operationsBefore, operations.size()))
                .isNotEmpty()
                .extracting(operation -> OperationKind.of(operation.request()))
                .doesNotContain(OperationKind.MOVE_LEADER, OperationKind.DEFRAGMENT);
    }

    @Test
    void someKeysAndValuesHaveBytesAbove127() {
        var puts = new FakeCluster(FakeCluster.defaultProfile(17), 17)
                .run(20).history().operations().stream()
                        .map(Operation::request)
                        .filter(PutRequest.class::isInstance)
                        .map(PutRequest.class::cast)
                        .toList();
        assertThat(puts).anyMatch(put -> put.getKey().byteAt(put.getKey().size() - 1) < 0);
        assertThat(puts)
                .anyMatch(put -> !put.getValue().isEmpty() && put.getValue().byteAt(0) < 0);
    }

    @Test
    void noCallOrWatchStartsAfterTheWorkloadEnds() {
        var cluster = new FakeCluster(FakeCluster.defaultProfile(13).withAdminOperations(), 13)
                .run(10)
                .end();
        var history = cluster.history();
        cluster.scheduler.advance(20 * FakeScheduler.SECOND);

        assertThat(cluster.workload.isSettled()).isTrue();
        assertThat(cluster.history().operations()).isEqualTo(history.operations());
        assertThat(cluster.history().watches()).hasSameSizeAs(history.watches());
    }
}
