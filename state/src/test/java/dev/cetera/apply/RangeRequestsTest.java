package dev.cetera.apply;

import static dev.cetera.apply.ApplyFixture.bytes;
import static dev.cetera.apply.ApplyFixture.put;
import static dev.cetera.apply.ApplyFixture.raftRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeRequest.SortTarget;
import dev.cetera.mvcc.FixedSpareMemory;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.schema.KeyValue;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class RangeRequestsTest {
    private static RangeRequest.Builder rangeAll() {
        return RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"));
    }

    private static RangeRequest randomRequest(Random random) {
        var request = rangeAll()
                .setSortOrderValue(random.nextInt(3))
                .setSortTargetValue(random.nextInt(5))
                .setKeysOnly(random.nextInt(4) == 0);
        if (random.nextBoolean()) {
            request.setLimit(random.nextInt(-1, 80));
        }
        if (random.nextInt(3) == 0) {
            request.setMinModRevision(random.nextInt(200)).setMaxCreateRevision(random.nextInt(400));
        }
        return request.build();
    }

    /// Computes the result with the same steps as etcd.
    private static RangeBatch.Result expectedResult(RangeResult allKeys, RangeRequest request) {
        var kvs = new ArrayList<>(allKeys.kvs());
        long limit = request.getLimit() <= 0 ? Integer.MAX_VALUE : request.getLimit();
        boolean hasFilters = request.getMinModRevision() != 0 || request.getMaxCreateRevision() != 0;
        if (request.getSortOrder() == SortOrder.NONE && !hasFilters) {
            kvs = new ArrayList<>(kvs.subList(0, (int) Math.min(kvs.size(), limit + 1)));
        }
        kvs.removeIf(kv -> kv.modRevision() < request.getMinModRevision()
                || (request.getMaxCreateRevision() != 0 && kv.createRevision() > request.getMaxCreateRevision()));
        Comparator<KeyValue> order = switch (request.getSortTarget()) {
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::key, Arrays::compareUnsigned);
            case VERSION -> Comparator.comparingLong(KeyValue::version);
            case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
            case MOD -> Comparator.comparingLong(KeyValue::modRevision);
            case VALUE -> Comparator.comparing(KeyValue::value, Arrays::compareUnsigned);
        };
        kvs.sort(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
        var limited = kvs.stream()
                .limit(limit)
                .map(kv -> request.getKeysOnly() ? kv.withoutValue() : kv)
                .toList();
        return new RangeBatch.Result(limited, kvs.size() > limit, allKeys.count(), allKeys.revision(), false);
    }

    private static <T> T value(Outcome<T> outcome) {
        return ((Outcome.Success<T>) outcome).value();
    }

    private static RangeCursor open(ApplyFixture machine, RangeRequest request) throws IOException {
        return value(RangeCursor.open(machine.state.store(), RangeRequests.spec(request)));
    }

    @Test
    void rangeResultMatchesEtcdForAnySortMemory() {
        Seeds.forEach(20, seed -> {
            var random = new Random(seed);
            var machine = new ApplyFixture();
            for (int i = random.nextInt(400); i > 0; i--) {
                // Some values differ only after the part that a sort holds.
                var value = "v".repeat(random.nextBoolean() ? 0 : random.nextInt(46, 50)) + random.nextInt(5);
                machine.apply(raftRequest(put("k" + random.nextInt(250), value)));
            }
            var query = RangeQuery.between(new byte[1], new byte[1]);
            var allKeys = value(machine.state.store().range(query));
            for (int i = 0; i < 40; i++) {
                var request = randomRequest(random);
                var expected = expectedResult(allKeys, request);
                assertThat(value(machine.state.read(RangeRequests.spec(request))))
                        .as("%s", request)
                        .isEqualTo(expected);

                var cursor = open(machine, request);
                var spareMemory = new FixedSpareMemory(random.nextInt(20_000));
                cursor.measure(-1, random.nextLong(cursor.preferredSortBytes() + 1), () -> {}, spareMemory);
                long bytes = expected.kvs().stream()
                        .mapToLong(KeyValue::repeatedFieldBytes)
                        .sum();
                assertThat(cursor.parts())
                        .as("%s", request)
                        .containsExactly(
                                new RangeCursor.Part(expected.kvs().size(), bytes, expected.more(), allKeys.count()));
                var streamed = new ArrayList<KeyValue>();
                for (var chunk = cursor.next(100); !chunk.isEmpty(); chunk = cursor.next(100)) {
                    streamed.addAll(chunk);
                }
                assertThat(streamed).as("%s", request).isEqualTo(expected.kvs());
                assertThat(spareMemory.reservedBytes()).isZero();
            }
            assertThat(machine.state.backend().openTransactions()).isZero();
        });
    }

    @Test
    void sortMemoryDependsOnLimitNotValueSize() throws IOException {
        var machine = new ApplyFixture();
        for (int i = 0; i < 500; i++) {
            machine.apply(raftRequest(put("k" + i, "v".repeat(2_000))));
        }
        var descending = rangeAll().setSortOrder(SortOrder.DESCEND);
        assertThat(wantedSortBytes(machine, descending)).isZero();
        assertThat(wantedSortBytes(machine, descending.setSortTarget(SortTarget.VALUE)))
                .isBetween(1L, 500 * 128L);
        assertThat(wantedSortBytes(machine, descending.setLimit(1))).isBetween(1L, 64 * 128L);
    }

    private static long wantedSortBytes(ApplyFixture machine, RangeRequest.Builder request) throws IOException {
        try (var cursor = open(machine, request.build())) {
            return cursor.preferredSortBytes();
        }
    }

    @Test
    void limitBoundsScanOnlyInKeyOrder() {
        assertThat(maxVisited(rangeAll().setLimit(3))).isEqualTo(3);
        assertThat(maxVisited(rangeAll().setLimit(3).setSortOrder(SortOrder.DESCEND)))
                .isEqualTo(3);
        assertThat(maxVisited(rangeAll().setLimit(3).setSortTarget(SortTarget.MOD)))
                .isEqualTo(4);
        assertThat(maxVisited(
                        rangeAll().setLimit(3).setSortTarget(SortTarget.MOD).setSortOrder(SortOrder.ASCEND)))
                .isEqualTo(Long.MAX_VALUE);
        assertThat(maxVisited(rangeAll().setLimit(3).setMinModRevision(2))).isEqualTo(Long.MAX_VALUE);
        assertThat(maxVisited(rangeAll())).isEqualTo(Long.MAX_VALUE);
    }

    private static long maxVisited(RangeRequest.Builder request) {
        return RangeRequests.spec(request.build()).maxVisited();
    }

    @Test
    void keyAboveTheSizeLimitIsDeferredUnread() throws IOException {
        var machine = new ApplyFixture();
        machine.apply(raftRequest(put("k", "v".repeat(1000))));
        var spec =
                RangeRequests.spec(RangeRequest.newBuilder().setKey(bytes("k")).build());

        assertThat(value(machine.state.read(spec, 1000)))
                .isEqualTo(new RangeBatch.Result(List.of(), false, 1, 2, true));
        assertThat(value(machine.state.read(spec, 1100)).kvs()).hasSize(1);
    }
}
