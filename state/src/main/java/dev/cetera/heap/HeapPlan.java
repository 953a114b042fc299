package dev.cetera.heap;

import dev.cetera.heap.HeapPlan.Budget;

/// Divides a heap into the budgets of a member or a proxy. No other code of theirs reads the maximum heap.
///
/// A fixed budget always has its full size. A pooled budget has a small guaranteed size, and borrows the rest from the
/// [HeapPool]. One kind of load can therefore use much of the heap, while all kinds together still fit.
///
/// The first [#POOL_GROWTH_BYTES] of heap beyond [#MIN_HEAP_BYTES] go to the pool and the key index: the replication
/// queues and the guarantees are large enough by then, whereas the number of clients needs memory.
///
/// From [#MIN_HEAP_BYTES] on, [#memberBytes] and [#proxyBytes] leave an eighth of the heap to the garbage collector
/// and to what no budget counts. Immutable.
public record HeapPlan(long heapBytes) {
    /// The plan for this JVM's maximum heap.
    public static final HeapPlan CURRENT = new HeapPlan(Runtime.getRuntime().maxMemory());

    /// The smallest heap that holds all budgets at once.
    public static final long MIN_HEAP_BYTES = 256L << 20;

    /// Sizes are given in 256ths of the heap, which are MiB of the smallest heap.
    private static final int PARTS = 256;

    private static final long POOL_GROWTH_BYTES = 384L << 20;

    /// The pool of a heap up to [#MIN_HEAP_BYTES].
    private static final int MIN_POOL_PARTS = 84;

    private static final int PROXY_POOL_PARTS = 68;

    /// The part of the pool that no single budget borrows. It keeps a member usable while one kind of load, such as
    /// leaked leases or watchers, stays at its limit.
    private static final int SPARE_POOL_PARTS = 12;

    /// The most parts of a budget that may borrow all the rest of the pool.
    private static final int WHOLE_POOL = -1;

    private static final int NO_CAP = Integer.MAX_VALUE;

    /// When a budget is in use. Budgets that are not in use at the same time are planned into the same memory.
    private enum Use {
        /// In a member and in a proxy.
        SERVING,
        MEMBER,
        LEADER,
        FOLLOWER,
        /// While a member applies entries.
        APPLYING,
        /// While a member installs a snapshot. It applies no entries then, and has discarded its raft log.
        INSTALLING,
        PROXY,
        /// A limit on memory that another budget counts.
        NESTED
    }

    /// The budgets. `docs/limits.md` lists those that clients meet.
    public enum Budget {
        // Pooled: the guaranteed parts, and the most parts
        REQUESTS(Use.SERVING, 6, 32),
        STREAMS(Use.SERVING, 2, WHOLE_POOL),
        CHUNKS(Use.SERVING, 2, 32),
        /// What has arrived of the requests that wait for [#REQUESTS] or [#PEER_REQUESTS].
        WAITING_REQUESTS(Use.SERVING, 0, 48),
        /// The rest of those requests, when admitted ones cannot arrive before it.
        BUFFERED_REQUESTS(Use.SERVING, 0, WHOLE_POOL),
        CONNECTIONS(Use.SERVING, 2, WHOLE_POOL),
        PEER_REQUESTS(Use.MEMBER, 2, 32),
        PEER_STREAMS(Use.MEMBER, 1, 16),
        /// Raft messages that wait for a peer, and posted ones that are being received. They have their own limits, so
        /// that clients cannot stall replication, and they reduce what the other budgets can borrow.
        PEER_MESSAGES(Use.MEMBER, 0, WHOLE_POOL),
        /// The replaced memtables and tails that long readers keep. They also reduce what the others can borrow.
        READERS(Use.MEMBER, 0, 16),
        WATCHERS(Use.MEMBER, 2, WHOLE_POOL),
        EVENTS(Use.MEMBER, 3, 39),
        RESPONSES(Use.MEMBER, 2, WHOLE_POOL),
        GATEWAY_RESPONSES(Use.MEMBER, 2, 32),
        /// Applied changes that are not yet in the backend file.
        BACKEND_CHANGES(Use.APPLYING, 8, 32, 0, 512),
        /// The key index, leases, users and roles, and the v2 store.
        STATE(Use.MEMBER, 32, WHOLE_POOL),
        /// The large responses that a proxy cannot write to a file.
        PROXY_RESPONSE(Use.PROXY, 32, 88),

        // Fixed: the parts, the floor in MiB, and the cap in MiB
        /// The memtables of the key index, which are part of [#STATE].
        INDEX_CHANGES(Use.NESTED, 12, 0, 24),
        /// The block cache and the hash indexes of the key index, which are part of [#STATE].
        INDEX_CACHE(Use.NESTED, 16, 0, 64),
        /// The users, roles and v2 keys of a received snapshot, which are loaded before they replace the member's own.
        RECEIVED_STATE(Use.INSTALLING, 48),
        /// The changes of the transaction that is being applied.
        TRANSACTION(Use.APPLYING, 16),
        /// The raft log in memory beyond [#RECENT_LOG]. Older entries are read from the WAL.
        RETAINED_LOG(Use.APPLYING, 16, 0, 256),
        /// The entries since the last snapshot.
        RECENT_LOG(Use.APPLYING, 8, 4, 64),
        /// The entries kept behind a snapshot, which are part of [#RETAINED_LOG].
        CATCH_UP_LOG(Use.NESTED, 16, 0, 32),
        /// The proposals of local clients. On a leader they are entries of its log.
        PENDING_PROPOSALS(Use.FOLLOWER, 12, 12, 256),
        UNCOMMITTED_ENTRIES(Use.LEADER, 20, 16, 512),
        /// Forwarded proposals that wait for the raft loop.
        INBOUND_PROPOSALS(Use.LEADER, 8, 8, 64),
        /// Other peer messages that wait for the raft loop. Only those for a follower carry entries.
        INBOUND_MESSAGES(Use.FOLLOWER, 4, 4, 64),
        UNWRITTEN_ENTRIES(Use.FOLLOWER, 4, 4, 64),
        UNAPPLIED_ENTRIES(Use.FOLLOWER, 8, 8, NO_CAP),
        /// The queue of one peer stream or pipeline, which is part of [#PEER_MESSAGES].
        OUTBOUND_MESSAGES(Use.NESTED, 20, 16, 64),
        /// The posted messages that are being received, which are part of [#PEER_MESSAGES].
        POSTED_MESSAGES(Use.NESTED, 64, 64, 256),
        EVENT_RING(Use.MEMBER, 4, 0, 64),
        /// The unread events at which large responses wait. Small ones and the last round use the rest of [#EVENTS].
        UNREAD_EVENTS(Use.NESTED, 32),
        /// The most events that are prepared at once, which are part of [#EVENTS]. More are streamed.
        REVISION_EVENTS(Use.NESTED, 32),
        SIMPLE_TOKENS(Use.MEMBER, 2),
        V2_HISTORY(Use.MEMBER, 2, 0, 64),
        PROXY_CACHE(Use.PROXY, 16, 0, 64),
        /// Applies separately to a proxy's buffered events, unsent watch responses and watchers.
        PROXY_WATCH(Use.PROXY, 32);

        private final Use use;
        private final int guaranteedParts;
        private final int maxParts;
        private final long floorBytes;
        private final long capBytes;

        Budget(Use use, int parts) {
            this(use, parts, parts);
        }

        Budget(Use use, int guaranteedParts, int maxParts) {
            this(use, guaranteedParts, maxParts, 0, NO_CAP);
        }

        Budget(Use use, int parts, int floorMib, int capMib) {
            this(use, parts, parts, floorMib, capMib);
        }

        Budget(Use use, int guaranteedParts, int maxParts, int floorMib, int capMib) {
            this.use = use;
            this.guaranteedParts = guaranteedParts;
            this.maxParts = maxParts;
            this.floorBytes = (long) floorMib << 20;
            this.capBytes = (long) capMib << 20;
        }

        /// Returns whether the guarantee is a share of the whole heap, and not of [HeapPlan#baseBytes].
        private boolean scalesWithWholeHeap() {
            return switch (use) {
                case NESTED -> this != CATCH_UP_LOG && this != OUTBOUND_MESSAGES;
                case PROXY -> true;
                default -> this == STATE;
            };
        }
    }

    /// Returns the size of a fixed budget, or the most that a pooled one may use.
    public long bytes(Budget budget) {
        if (budget.maxParts == budget.guaranteedParts) {
            return guaranteedBytes(budget);
        }
        return budget.maxParts == WHOLE_POOL
                ? guaranteedBytes(budget) + poolBytes() - baseBytes() / PARTS * SPARE_POOL_PARTS
                : Math.clamp(bytesOfParts(budget.maxParts), budget.floorBytes, budget.capBytes);
    }

    /// Returns the size that a budget has regardless of the others.
    public long guaranteedBytes(Budget budget) {
        long partBytes = (budget.scalesWithWholeHeap() ? heapBytes : baseBytes()) / PARTS;
        return Math.clamp(partBytes * budget.guaranteedParts, budget.floorBytes, budget.capBytes);
    }

    /// Returns the heap without what has gone to the pool.
    private long baseBytes() {
        return Math.max(Math.min(heapBytes, MIN_HEAP_BYTES), heapBytes - POOL_GROWTH_BYTES);
    }

    private long poolBytes() {
        return Math.max(bytesOfParts(MIN_POOL_PARTS), bytesOfParts(PARTS - PARTS / 8) - memberGuarantees());
    }

    /// Returns a new share for a pooled budget.
    public HeapShare newShare(Budget budget) {
        return new HeapShare(guaranteedBytes(budget), bytes(budget));
    }

    /// Returns a new pool, for one member.
    public HeapPool newPool() {
        return new HeapPool(poolBytes());
    }

    /// Returns a new pool, for one proxy.
    public HeapPool newProxyPool() {
        return new HeapPool(bytesOfParts(PROXY_POOL_PARTS));
    }

    /// Returns the most that the budgets of a member hold at once.
    long memberBytes() {
        return poolBytes() + memberGuarantees();
    }

    private long memberGuarantees() {
        return sumGuarantees(Use.SERVING)
                + sumGuarantees(Use.MEMBER)
                + Math.max(sumGuarantees(Use.LEADER), sumGuarantees(Use.FOLLOWER))
                + Math.max(sumGuarantees(Use.APPLYING), sumGuarantees(Use.INSTALLING));
    }

    /// Returns the most that the budgets of a proxy hold at once. [Budget#PROXY_WATCH] counts three times.
    long proxyBytes() {
        return bytesOfParts(PROXY_POOL_PARTS)
                + sumGuarantees(Use.SERVING)
                + sumGuarantees(Use.PROXY)
                + 2 * bytes(Budget.PROXY_WATCH);
    }

    private long sumGuarantees(Use use) {
        long sum = 0;
        for (var budget : Budget.values()) {
            sum += budget.use == use ? guaranteedBytes(budget) : 0;
        }
        return sum;
    }

    private long bytesOfParts(int count) {
        return heapBytes / PARTS * count;
    }
}
