package dev.cetera.lease;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A simple, unoptimized reference implementation of [Lessor].
final class ReferenceLessor {
    private static final long SECOND = 1_000_000_000L;

    private final long minTtl;
    private final Map<Long, Long> ttls = new TreeMap<>();
    private final Map<Long, Long> deadlines = new TreeMap<>();
    private final Map<Long, Long> deferredUntil = new TreeMap<>();
    private boolean primary;

    ReferenceLessor(long minTtl) {
        this.minTtl = minTtl;
    }

    private long ttl(long id) {
        return ttls.getOrDefault(id, 0L);
    }

    private long deadline(long id) {
        return deadlines.getOrDefault(id, Long.MAX_VALUE);
    }

    private boolean isExpired(long id, long nowNanos) {
        return deadline(id) <= nowNanos && deferredUntil.getOrDefault(id, Long.MIN_VALUE) <= nowNanos;
    }

    boolean grant(long id, long ttl, long nowNanos) {
        if (id == 0 || ttls.containsKey(id)) {
            return false;
        }
        ttls.put(id, Math.max(minTtl, ttl));
        if (primary) {
            deadlines.put(id, nowNanos + ttl(id) * SECOND);
        }
        return true;
    }

    void remove(long id) {
        ttls.remove(id);
        deadlines.remove(id);
        deferredUntil.remove(id);
    }

    boolean deferExpiry(long id, long nowNanos, long untilNanos) {
        if (primary && ttls.containsKey(id) && deadline(id) > nowNanos) {
            deferredUntil.merge(id, untilNanos, Math::max);
        }
        return primary;
    }

    RenewResult renew(long id, long nowNanos, long untilNanos) {
        if (!primary) {
            return new RenewResult.NotPrimary();
        }
        if (!ttls.containsKey(id)) {
            return new RenewResult.NotFound();
        }
        if (isExpired(id, nowNanos)) {
            return new RenewResult.Expired();
        }
        if (deferredUntil.getOrDefault(id, Long.MIN_VALUE) <= untilNanos) {
            deferredUntil.remove(id);
        }
        deadlines.put(id, nowNanos + ttl(id) * SECOND);
        return new RenewResult.Renewed(ttl(id));
    }

    void promote(long nowNanos, long extendNanos) {
        primary = true;
        deferredUntil.clear();
        ttls.keySet().forEach(id -> deadlines.put(id, nowNanos + ttl(id) * SECOND + extendNanos));
    }

    void demote() {
        primary = false;
        deadlines.clear();
    }

    List<Long> list() {
        var ids = new ArrayList<>(ttls.keySet());
        ids.sort(Comparator.<Long>comparingLong(this::deadline).thenComparingLong(id -> id));
        return ids;
    }

    List<Long> expiredAt(long nowNanos, int limit) {
        return list().stream()
                .filter(id -> deadline(id) <= nowNanos)
                .limit((long) limit * LeaseExpiryHeap.MAX_VISITS_PER_LEASE)
                .filter(id -> isExpired(id, nowNanos))
                .limit(limit)
                .toList();
    }

    TimeToLive timeToLive(long id, long nowNanos) {
        if (!ttls.containsKey(id)) {
            return TimeToLive.missing(id);
        }
        var remainingSeconds = primary ? (deadline(id) - nowNanos) / SECOND : TimeToLive.FOREVER_SECONDS;
        return new TimeToLive(
                id, isExpired(id, nowNanos) ? remainingSeconds : Math.max(0, remainingSeconds), ttl(id), List.of());
    }
}
