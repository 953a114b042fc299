package dev.cetera.limits;

import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.Operations;
import dev.cetera.rpc.call.RangeEncoder;
import dev.cetera.schema.KeyValue;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// A limit with the state that enforces it. Thread-safe.
sealed interface Rule {
    Limit limit();

    LongAdder refusals();

    /// Returns the stored amount, or the amount of the last second.
    long used(long nowNanos);

    boolean rejects(Demand demand, long nowNanos);

    /// Charges a request that all rules have admitted.
    default void onAdmitted(Demand demand, long nowNanos) {}

    /// `max-bytes` or `max-keys`. A request that adds nothing passes, even above the maximum.
    record Quota(Limit limit, LongAdder refusals, PrefixSize size, V2PrefixSize v2Size) implements Rule {
        @Override
        public long used(long nowNanos) {
            var v2 = v2Size.get();
            var total = size.get().plus(v2.keys(), v2.bytes());
            return limit.kind().countsBytes() ? total.bytes() : total.keys();
        }

        @Override
        public boolean rejects(Demand demand, long nowNanos) {
            var prefix = limit.scope().prefix();
            long remaining = Math.max(0, limit.max() - used(nowNanos));
            return limit.kind().countsBytes()
                    ? demand.putBytes(prefix) > remaining && demand.newBytes(prefix) > remaining
                    : demand.writes(prefix) > remaining && demand.newKeys(prefix) > remaining;
        }
    }

    /// `writes-per-second`.
    record WriteRate(Limit limit, LongAdder refusals, TokenBucket bucket) implements Rule {
        @Override
        public long used(long nowNanos) {
            return bucket.rate(nowNanos);
        }

        @Override
        public boolean rejects(Demand demand, long nowNanos) {
            var prefix = limit.scope().prefix();
            return demand.writes(prefix) > 0 && !bucket.hasToken(nowNanos) && !demand.onlyShrinks(prefix);
        }

        @Override
        public void onAdmitted(Demand demand, long nowNanos) {
            long writes = demand.writes(limit.scope().prefix());
            if (writes > 0 && bucket.hasToken(nowNanos)) { // writes that always pass must not build up a debt
                bucket.take(writes, nowNanos);
            }
        }
    }

    /// `read-bytes-per-second`, which is charged when the response is known. It never refuses a write or a count.
    record ReadRate(Limit limit, LongAdder refusals, TokenBucket bucket) implements Rule {
        @Override
        public long used(long nowNanos) {
            return bucket.rate(nowNanos);
        }

        @Override
        public boolean rejects(Demand demand, long nowNanos) {
            return demand.reads(limit.scope()) && !bucket.hasToken(nowNanos) && demand.isReadOnly();
        }

        /// Charges the key-values of a response that have the prefix, or all of it if the limit has no prefix.
        void charge(ClientRequest request, LongSupplier nanoClock) {
            var prefix = limit.scope().prefix();
            if (prefix.isEmpty()) {
                bucket.take(request.responseBytes(), nanoClock.getAsLong());
                return;
            }
            Consumer<List<KeyValue>> chargeKvs = kvs -> bucket.take(
                    kvs.stream()
                            .filter(kv ->
                                    UnsafeByteOperations.unsafeWrap(kv.key()).startsWith(prefix))
                            .mapToLong(KeyValue::repeatedFieldBytes)
                            .sum(),
                    nanoClock.getAsLong());
            request.observeStreamed(chargeKvs);
            if (request.response() instanceof RangeEncoder range) {
                chargeKvs.accept(range.response().kvs());
            } else if (request.message() instanceof TxnRequest txn
                    && request.response() instanceof TxnResponse result) {
                Operations.forEachExecuted(
                        txn,
                        result,
                        (_, response) -> bucket.take(
                                response.getResponseRange().getKvsList().stream()
                                        .filter(kv -> kv.getKey().startsWith(prefix))
                                        .mapToLong(kv -> KeyValue.repeatedFieldBytes(kv.getSerializedSize()))
                                        .sum(),
                                nanoClock.getAsLong()));
            }
        }
    }
}
