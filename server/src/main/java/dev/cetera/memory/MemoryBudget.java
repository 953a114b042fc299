package dev.cetera.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// A byte limit that the calls of many connections share. Three rules keep one client from starving the others:
///
/// - A connection may hold half of the budget.
/// - Large reservations leave the last quarter to small ones.
/// - When memory runs short, reservations whose clients have [stalled][StallClock] are evicted.
///
/// While less than a quarter is in use, one reservation may exceed the first two limits, so that a small heap can still
/// receive the largest request. The fractions refer to the current size of the budget's [HeapShare].
///
/// A reservation that does not fit is refused, or [waits][Reservation#await] in the budget's [WaitQueue].
///
/// Thread-safe. Each [Account] has its own lock, and no thread holds two of them.
public final class MemoryBudget {
    /// The largest reservation that may use the last quarter.
    static final long SMALL_BYTES = 16 << 10;

    /// The largest reservation that does not count toward [#payloadLimitBytes]. It is mostly a call's overhead.
    static final long OVERHEAD_BYTES = 4 << 10;

    /// The minimum interval between two searches for stalled reservations, which visit all of them.
    private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final HeapShare share;
    private final LongSupplier nanoClock;
    private final RefusalLog refusals;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong nextSearchNanos;
    private final WaitQueue queue = new WaitQueue(this);

    /// The limit on the admitted reservations above [#OVERHEAD_BYTES]. It makes requests wait here that a smaller
    /// queue behind the budget would refuse.
    private final long payloadLimitBytes;

    private final AtomicLong payloadBytes = new AtomicLong();
    private final Set<Account> accounts = ConcurrentHashMap.newKeySet();

    MemoryBudget(HeapShare share, long payloadLimitBytes, LongSupplier nanoClock, RefusalLog refusals) {
        this.share = share;
        this.payloadLimitBytes = payloadLimitBytes;
        this.nanoClock = nanoClock;
        this.refusals = refusals;
        this.nextSearchNanos = new AtomicLong(nanoClock.getAsLong());
    }

    void attach(HeapPool pool) {
        pool.add(share, usedBytes::get);
    }

    /// Returns the size that the budget has while no other one borrows from its pool.
    public long limitBytes() {
        return share.maxBytes();
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public int waiterCount() {
        return queue.size();
    }

    /// Returns the number of refused and evicted reservations.
    public long refusals() {
        return refusals.count();
    }

    /// Returns how much to reserve for a message whose length is declared but whose body has not arrived. Reserving
    /// in advance lets an admitted request complete; the cap keeps a false length from taking the whole budget.
    public long upfrontBytes(long declaredBytes) {
        return declaredBytes <= share.guaranteedBytes() / 4
                ? declaredBytes
                : Math.min(declaredBytes, share.limitBytes() / 4);
    }

    /// Opens the account of one connection.
    public Account open() {
        var account = new Account();
        accounts.add(account);
        return account;
    }

    long now() {
        return nanoClock.getAsLong();
    }

    WaitQueue queue() {
        return queue;
    }

    /// Returns whether a reservation of this size waits for other connections than its own, and will fit when they
    /// have released enough.
    boolean waitsForOtherConnections(long size) {
        long limit = share.limitBytes();
        return size <= limit
                && !(fits(size, 0, usedBytes.get() + size, limit, true)
                        && fitsPayload(size, payloadBytes.get() + size));
    }

    /// @param isAdmission whether to leave part of the limits to the growth of reservations that are already admitted
    private static boolean fits(
            long reservationBytes, long accountBytes, long totalBytes, long limitBytes, boolean isAdmission) {
        long quarter = limitBytes / 4;
        if (totalBytes > limitBytes) {
            return false;
        }
        if (totalBytes - reservationBytes < quarter) {
            return true;
        }
        if (reservationBytes <= SMALL_BYTES) {
            return accountBytes <= 2 * quarter;
        }
        long headroom = isAdmission ? quarter / 4 : 0;
        return accountBytes <= 2 * quarter - headroom && totalBytes <= 3 * quarter - headroom;
    }

    private boolean fitsPayload(long size, long totalBytes) {
        return size <= OVERHEAD_BYTES
                || totalBytes == size
                || totalBytes <= payloadLimitBytes / 8 * (size <= SMALL_BYTES ? 7 : 6);
    }

    /// Raises the payload of a reservation that is being admitted. Returns false if it does not fit.
    boolean addPayload(long oldBytes, long size) {
        if (fitsPayload(size, payloadBytes.addAndGet(size - oldBytes))) {
            return true;
        }
        removePayload(size - oldBytes);
        return false;
    }

    void removePayload(long bytes) {
        payloadBytes.addAndGet(-bytes);
    }

    void recordAbandonedWait() {
        refusals.recordAbandonedWait();
    }

    void recordRefusal() {
        refusals.recordRefusal(usedBytes.get(), share.limitBytes());
    }

    /// Returns the longest time for which a reservation has waited for its client, or -1 if none does.
    long maxIdleNanos() {
        long now = now();
        return accounts.stream()
                .mapToLong(account -> account.maxIdleNanos(now))
                .max()
                .orElse(-1);
    }

    void evictStalled() {
        long now = now();
        long searchNanos = nextSearchNanos.get();
        if (now - searchNanos >= 0 && nextSearchNanos.compareAndSet(searchNanos, now + SEARCH_INTERVAL_NANOS)) {
            accounts.forEach(account -> account.evictStalled(now));
        }
    }

    /// One connection's share of the budget. Guarded by its own lock, which also guards its reservations.
    public final class Account implements AutoCloseable {
        @GuardedBy("this")
        private final Set<Reservation> evictable = new HashSet<>();

        @GuardedBy("this")
        private long bytes;

        final StallClock uploadClock = new StallClock(StallClock.SEND_STALL_NANOS);

        private Account() {
            uploadClock.restart(now());
        }

        /// Returns an empty reservation.
        ///
        /// @param onEviction fails the call; runs at most once, on any thread, and must not block
        public Reservation reserve(Runnable onEviction) {
            return new Reservation(MemoryBudget.this, this, onEviction);
        }

        /// Changes the size of a reservation, and returns false if the new size does not fit.
        synchronized boolean resize(long oldBytes, long newBytes, boolean isAdmission) {
            long deltaBytes = newBytes - oldBytes;
            long totalBytes = usedBytes.addAndGet(deltaBytes);
            // The first check usually succeeds, and does not read the pool.
            if (deltaBytes > 0
                    && !fits(newBytes, bytes + deltaBytes, totalBytes, share.guaranteedBytes(), isAdmission)
                    && !fits(newBytes, bytes + deltaBytes, totalBytes, share.limitBytes(), isAdmission)) {
                usedBytes.addAndGet(-deltaBytes);
                return false;
            }
            bytes += deltaBytes;
            if (deltaBytes < 0) {
                queue.wake();
            }
            return true;
        }

        synchronized void track(Reservation reservation) {
            evictable.add(reservation);
        }

        synchronized void untrack(Reservation reservation) {
            evictable.remove(reservation);
        }

        private synchronized long maxIdleNanos(long now) {
            return evictable.stream()
                    .mapToLong(reservation -> Math.max(0, reservation.idleNanos(now)))
                    .max()
                    .orElse(-1);
        }

        private void evictStalled(long now) {
            var evicted = new ArrayList<Reservation>();
            synchronized (this) {
                for (var iterator = evictable.iterator(); iterator.hasNext(); ) {
                    var reservation = iterator.next();
                    if (reservation.evictIfStalled(now)) {
                        iterator.remove();
                        evicted.add(reservation);
                    }
                }
            }
            for (var reservation : evicted) {
                queue.onEviction(now);
                refusals.recordStall();
                reservation.notifyEviction();
            }
        }

        /// Excludes the account from eviction. Its reservations are released by their owners.
        @Override
        public void close() {
            accounts.remove(this);
        }
    }
}
