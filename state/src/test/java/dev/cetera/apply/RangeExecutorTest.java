package dev.cetera.apply;

import static dev.cetera.apply.Machine.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeSummary;
import dev.cetera.schema.KeyValue;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RangeExecutorTest {
    private static final int REVISION = 5000;

    /// Key-values in key order, as a store has them.
    private static List<KeyValue> keyValues(int number, Random random) {
        return IntStream.range(0, number)
                .mapToObj(i -> KeyValue.put(
                        String.format("k%05d", i).getBytes(StandardCharsets.US_ASCII),
                        random.nextInt(1, 50),
                        random.nextInt(1, 50),
                        random.nextInt(1, 5),
                        new byte[] {(byte) random.nextInt(5)},
                        0))
                .toList();
    }

    private static RangeExecutor.Source source(List<KeyValue> kvs) {
        return (query, taker) -> {
            var most = query.limit() <= 0 ? kvs.size() : Math.min(kvs.size(), query.limit());
            boolean _ = kvs.stream().limit(most).allMatch(taker);
            return new Outcome.Done<>(new RangeSummary(kvs.size(), REVISION));
        };
    }

    private static Outcome<RangeExecutor.Ranged> range(
            List<KeyValue> kvs, RangeRequest.Builder request, ResponseMemoryBudget budget) throws IOException {
        try (var reservation = budget.share(1)) {
            return RangeExecutor.range(source(kvs), request.setKey(bytes("k")).build(), reservation);
        }
    }

    private static RangeRequest.Builder any(Random random) {
        var request = RangeRequest.newBuilder()
                .setSortOrderValue(random.nextInt(3))
                .setSortTargetValue(random.nextInt(5))
                .setKeysOnly(random.nextInt(4) == 0);
        if (random.nextBoolean()) {
            request.setLimit(random.nextInt(-1, 40));
        }
        if (random.nextInt(3) == 0) {
            request.setMinModRevision(random.nextInt(50)).setMaxCreateRevision(random.nextInt(50));
        }
        return request;
    }

    /// Step by step as etcd does it.
    private static RangeExecutor.Ranged obviously(List<KeyValue> all, RangeRequest request) {
        var kvs = new ArrayList<>(all);
        long limit = request.getLimit() <= 0 ? Integer.MAX_VALUE : request.getLimit();
        boolean filters = request.getMinModRevision() != 0 || request.getMaxCreateRevision() != 0;
        if (request.getSortOrder() == SortOrder.NONE && !filters) {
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
        var first = kvs.stream()
                .limit(limit)
                .map(kv -> request.getKeysOnly() ? kv.withoutValue() : kv)
                .toList();
        return new RangeExecutor.Ranged(first, kvs.size() > limit, all.size(), REVISION);
    }

    @Test
    void theAnswerIsTheObviousOne() {
        Seeds.forEach(300, seed -> {
            var random = new Random(seed);
            var kvs = keyValues(random.nextInt(random.nextBoolean() ? 60 : 3000), random);
            var request = any(random);
            assertThat(range(kvs, request, new ResponseMemoryBudget(Long.MAX_VALUE)))
                    .as("%s", request)
                    .isEqualTo(new Outcome.Done<>(obviously(kvs, request.build())));
        });
    }

    @Test
    void onlyTheAnswerNeedsRoomAndNotWhatItIsChosenFrom() throws IOException {
        var kvs = IntStream.range(0, 1000)
                .mapToObj(i -> KeyValue.put(new byte[] {(byte) (i / 100), (byte) i}, 1, 1, 1, new byte[100_000], 0))
                .toList();
        var last = RangeRequest.newBuilder().setSortOrder(SortOrder.DESCEND).setLimit(3);
        var budget = new ResponseMemoryBudget(200_000 + ResponseMemoryBudget.FREE_BYTES);
        assertThat(range(kvs, last, budget)).isEqualTo(new Outcome.Done<>(obviously(kvs, last.build())));
        assertThat(range(kvs, last.setLimit(6), budget)).isEqualTo(new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE));
    }

    @Test
    void aLimitBoundsWhatIsReadOnlyInTheStoresOrder() {
        var request = RangeRequest.newBuilder().setLimit(3);
        assertThat(RangeExecutor.mostRead(request.build())).isEqualTo(3);
        assertThat(RangeExecutor.mostRead(request.setSortOrder(SortOrder.ASCEND).build()))
                .isEqualTo(3);
        assertThat(RangeExecutor.mostRead(
                        request.setSortOrder(SortOrder.DESCEND).build()))
                .isZero();
        assertThat(RangeExecutor.mostRead(
                        request.clearSortOrder().setMinModRevision(2).build()))
                .isZero();
        assertThat(RangeExecutor.mostRead(RangeRequest.getDefaultInstance())).isZero();
    }
}
