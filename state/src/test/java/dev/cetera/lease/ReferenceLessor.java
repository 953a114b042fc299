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
    private final Map<Long, Long> ends = new TreeMap<>();
    private final Map<Long, Long> holds = new TreeMap<>();
    private boolean primary;

    ReferenceLessor(long minTtl) {
        this.minTtl = minTtl;
    }

    private long ttl(long id) {
        return ttls.getOrDefault(id, 0L);
    }

    private long end(long id) {
        return ends.getOrDefault(id, Long.MAX_VALUE);
    }

    private boolean expired(long id, long now) {
        return end(id) <= now && holds.getOrDefault(id, Long.MIN_VALUE) <= now;
    }

    boolean grant(long id, long ttl, long now) {
        if (id == 0 || ttls.containsKey(id)) {
            return false;
        }
        ttls.put(id, Math.max(minTtl, ttl));
        if (primary) {
            ends.put(id, now + ttl(id) * SECOND);
        }
        return true;
    }

    void forget(long id) {
        ttls.remove(id);
        ends.remove(id);
        holds.remove(id);
    }

    boolean hold(long id, long now, long until) {
        if (primary && ttls.containsKey(id) && end(id) > now) {
            holds.merge(id, until, Math::max);
        }
        return primary;
    }

    RenewResult renew(long id, long now, long until) {
        if (!primary) {
            return new RenewResult.NotPrimary();
        }
        if (!ttls.containsKey(id)) {
            return new RenewResult.NotFound();
        }
        if (expired(id, now)) {
            return new RenewResult.Expired();
        }
        if (holds.getOrDefault(id, Long.MIN_VALUE) <= until) {
            holds.remove(id);
        }
        ends.put(id, now + ttl(id) * SECOND);
        return new RenewResult.Renewed(ttl(id));
    }

    void promote(long now, long extend) {
        primary = true;
        holds.clear();
        ttls.keySet().forEach(id -> ends.put(id, now + ttl(id) * SECOND + extend));
    }

    void demote() {
        primary = false;
        ends.clear();
    }

    List<Long> list() {
        var ids = new ArrayList<>(ttls.keySet());
        ids.sort(Comparator.<Long>comparingLong(this::end).thenComparingLong(id -> id));
        return ids;
    }

    List<Long> expiredAt(long now, int limit) {
        return list().stream()
                .filter(id -> end(id) <= now)
                .limit((long) limit * LeaseExpiryHeap.LOOKS_PER_LEASE)
                .filter(id -> expired(id, now))
                .limit(limit)
                .toList();
    }

    TimeToLive timeToLive(long id, long now) {
        if (!ttls.containsKey(id)) {
            return TimeToLive.missing(id);
        }
        var left = primary ? (end(id) - now) / SECOND : TimeToLive.FOREVER_SECONDS;
        return new TimeToLive(id, expired(id, now) ? left : Math.max(0, left), ttl(id), List.of());
    }
}
