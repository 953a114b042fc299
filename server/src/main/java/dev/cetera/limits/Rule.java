package dev.cetera.limits;

import java.util.concurrent.atomic.LongAdder;

/// A limit with the state that enforces it. Thread-safe.
sealed interface Rule {
    Limit limit();

    LongAdder refusals();

    /// Returns the stored amount, or the amount of the last second.
    long used(long nowNanos);

    boolean refuses(Demand demand, long nowNanos);

    /// Charges a request that all rules have admitted.
    default void admitted(Demand demand, long nowNanos) {}

    /// `max-bytes` or `max-keys`. A request that adds nothing passes, even above the maximum.
    record Quota(Limit limit, LongAdder refusals, PrefixSize size) implements Rule {
        @Override
        public long used(long nowNanos) {
            return limit.kind().countsBytes() ? size.get().bytes() : size.get().keys();
        }

        @Override
        public boolean refuses(Demand demand, long nowNanos) {
            var prefix = limit.scope().prefix();
            long free = Math.max(0, limit.max() - used(nowNanos));
            return limit.kind().countsBytes()
                    ? demand.putBytes(prefix) > free && demand.newBytes(prefix) > free
                    : demand.writes(prefix) > free && demand.newKeys(prefix) > free;
        }
    }

    /// `writes-per-second`.
    record WriteRate(Limit limit, LongAdder refusals, TokenBucket bucket) implements Rule {
        @Override
        public long used(long nowNanos) {
            return bucket.rate(nowNanos);
        }

        @Override
        public boolean refuses(Demand demand, long nowNanos) {
            var prefix = limit.scope().prefix();
            return demand.writes(prefix) > 0 && !bucket.hasToken(nowNanos) && !demand.onlyShrinks(prefix);
        }

        @Override
        public void admitted(Demand demand, long nowNanos) {
            long writes = demand.writes(limit.scope().prefix());
            if (writes > 0 && bucket.hasToken(nowNanos)) { // writes that always pass must not build up a debt
                bucket.take(writes, nowNanos);
            }
        }
    }

    /// `read-bytes-per-second`, which is charged when the response is known. It never refuses a request that writes.
    record ReadRate(Limit limit, LongAdder refusals, TokenBucket bucket) implements Rule {
        @Override
        public long used(long nowNanos) {
            return bucket.rate(nowNanos);
        }

        @Override
        public boolean refuses(Demand demand, long nowNanos) {
            return demand.reads(limit.scope()) && !bucket.hasToken(nowNanos) && demand.isReadOnly();
        }
    }
}
